-- Only SQLite has kept leases. Both engines list the same migrations.
SELECT 1;
