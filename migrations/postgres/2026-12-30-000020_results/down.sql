DROP TABLE leasehold_results;
