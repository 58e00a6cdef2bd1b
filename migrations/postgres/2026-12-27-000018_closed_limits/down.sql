DROP INDEX leasehold_closed_limits;
