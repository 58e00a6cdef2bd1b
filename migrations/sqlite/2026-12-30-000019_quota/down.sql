DROP INDEX leasehold_removed_spending;
ALTER TABLE leasehold_removed_costs DROP COLUMN needs;
DROP TABLE leasehold_quotas;
