DROP INDEX leasehold_attention;
DROP TABLE leasehold_replies;
DROP TABLE leasehold_conversations;
DROP TABLE leasehold_agent_runs;
