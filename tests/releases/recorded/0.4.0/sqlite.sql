PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE leasehold_migrations (version TEXT NOT NULL PRIMARY KEY, run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP);
INSERT INTO leasehold_migrations VALUES('20261217000001','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261217000002','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261217000003','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261223000004','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261223000005','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261224000006','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261225000007','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261225000008','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261225000009','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261226000010','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261226000011','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261226000012','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261226000013','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261226000014','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261226000015','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261226000016','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261226000017','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261227000018','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261230000019','2027-01-09 09:53:23');
INSERT INTO leasehold_migrations VALUES('20261230000020','2027-01-09 09:53:23');
CREATE TABLE __diesel_schema_migrations (
       version VARCHAR(50) PRIMARY KEY NOT NULL,
       run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP
);
INSERT INTO __diesel_schema_migrations VALUES('000-leasehold-0.2','2027-01-09 09:53:23');
CREATE TABLE schedules (
  id TEXT NOT NULL PRIMARY KEY
);
CREATE TABLE invocations (
  id TEXT NOT NULL PRIMARY KEY
);
CREATE TABLE schedule_runs (
  id                    TEXT NOT NULL PRIMARY KEY,
  schedule_id           TEXT REFERENCES schedules(id) ON DELETE CASCADE,
  invocation_id         TEXT REFERENCES invocations(id),
  trigger_context       JSON NOT NULL,
  action_kind           TEXT NOT NULL,
  action_args           JSON NOT NULL,
  status                TEXT NOT NULL DEFAULT 'running'
                        CHECK (status IN ('queued', 'waiting_dependency', 'running', 'retry_wait',
                                          'completed', 'failed', 'timed_out', 'skipped', 'cancelled')),
  exit_code             INTEGER,
  chain_parent_id       TEXT REFERENCES schedule_runs(id),
  chain_depth           INTEGER NOT NULL DEFAULT 0,
  fired_at              REAL NOT NULL,
  ended_at              REAL,
  error_detail          TEXT,
  created_at            REAL NOT NULL,
  updated_at            REAL,
  status_reason_code    TEXT,
  status_reason_summary TEXT,
  status_evidence_refs  JSON,
  queued_at             REAL,
  leased_by             TEXT,
  -- An infinite expiry would never be reaped. (NaN is stored as NULL here.)
  lease_expires_at      REAL CHECK (lease_expires_at BETWEEN -1.7976931348623157e308 AND 1.7976931348623157e308),
  concurrency_key       TEXT,
  lease_attempts        INTEGER NOT NULL DEFAULT 0,
  required_capabilities JSON,
  execution_target      TEXT,
  library_ref           TEXT,
  library_content_hash  TEXT
);
INSERT INTO schedule_runs VALUES('3fd2c3db-d1d3-4fc8-ad3f-c00e6b82ed89',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo hello"]}','completed',0,NULL,0,1799488404.1403496265,1799488404.1978838443,NULL,1799488404.1403496265,1799488404.1978838443,'run.completed.ok','task execution completed','[]',11799488404.140350342,'77a4de9b:ce218ade',1799488414.1689054965,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('721a3f51-76f7-4e8c-a537-c5e02069b2c8',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1799488404.1900434494,1799488404.2351095676,NULL,1799488404.1900434494,1799488404.2351095676,'run.completed.ok','task execution completed','[]',11799488404.190044402,'77a4de9b:ce218ade',1799488414.2134885788,NULL,1,'["limit:account"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('c65b8ffa-4e4a-4220-980e-f901a19d71af',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1799488404.2530915736,1799488404.3147411347,NULL,1799488404.2530915736,1799488404.3147411347,'run.completed.ok','task execution completed','[]',11799488404.253091811,'77a4de9b:ce218ade',1799488414.286258459,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('d2fed1ef-263d-459a-ad25-960623626439',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "exit 7"]}','failed',7,NULL,0,1799488404.2838113308,1799488404.3530066013,'exit code 7',1799488404.2838113308,1799488404.3530066013,'run.failed.exit_nonzero','exit code 7','[]',11799488404.283811569,'77a4de9b:ce218ade',1799488414.3097968101,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('ddbc0f08-350e-4e2a-aa67-608861384147',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1799488404.3400318622,1799488404.3985853195,NULL,1799488404.3400318622,1799488404.3985853195,'run.completed.ok','task execution completed','[]',11799488404.340032577,'77a4de9b:ce218ade',1799488414.3759019374,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('203c9a7d-186f-4f38-8d87-b238abf914cf',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}','failed',-9,NULL,0,1799488404.4020044802,1799488404.5112235546,'exit code -9',1799488404.4020044802,1799488404.5112235546,'run.failed.exit_nonzero','exit code -9','[]',11799488404.402004241,'77a4de9b:ce218ade',1799488414.4669728279,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('27721b9e-9121-4693-a0f5-3c3bc0a4cd1d',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "false"]}','failed',1,NULL,0,1799488404.441083908,1799488404.6474852561,'exit code 1',1799488404.441083908,1799488404.6474852561,'run.failed.exit_nonzero','exit code 1','[]',11799488404.441083907,'77a4de9b:ce218ade',1799488414.607790947,NULL,3,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('08e45983-cfd2-4e5a-a34f-f0dfcbb2c0d5',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "sleep 60"]}','timed_out',NULL,NULL,0,1799488404.4706280231,1799488404.6296527385,NULL,1799488404.4706280231,1799488404.6296527385,'run.timed_out.deadline','the task took longer than its 0.1 s','[]',11799488404.470628737,'77a4de9b:ce218ade',1799488414.4869186878,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('5a3207b6-7e12-4a77-b694-9dbfbffc2797',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','failed',0,NULL,0,1799488404.5338370799,1799488404.6261603832,replace('exit code 0, but the contract is not met: the check "false" ended with exit code 1\nexit code 1','\n',char(10)),1799488404.5338370799,1799488404.6261603832,'run.failed.contract_unmet','exit code 0, but the contract is not met: the check "false" ended with exit code 1','[]',11799488404.533836365,'77a4de9b:ce218ade',1799488414.5603544712,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('3c8b6603-12c1-43da-8eeb-483a26d036f6',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','skipped',NULL,NULL,0,1799488404.624130249,1799488405.5985004902,NULL,1799488404.624130249,1799488405.5985004902,'run.skipped.expired','expired before it started','[]',11799488404.624130248,NULL,NULL,NULL,0,'["leasehold", "nobody"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('aa822f64-da1d-41bf-a66c-708af374425f',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','cancelled',NULL,NULL,0,1799488404.6863522529,1799488407.062362194,NULL,1799488404.6863522529,1799488407.062362194,'run.cancelled.orchestrator','task application cancelled before lease','[]',11799488404.686351776,NULL,NULL,NULL,0,'["leasehold", "nobody"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('5c95c50d-61bc-4f3e-966d-6f91b116d250',NULL,NULL,'{}','workflow','{"steps": [{"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "true"]}}, {"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "false"]}}]}','failed',1,NULL,0,1799488404.7208006381,1799488404.8114640712,'step 2: exit code 1',1799488404.7208006381,1799488404.8114640712,'run.failed.exit_nonzero','step 2: exit code 1','[]',11799488404.720800399,'77a4de9b:ce218ade',1799488414.7361629009,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('df6234e0-8677-4186-abf2-0e6765ffdb40',NULL,NULL,'{}','claude','{"prompt": "hello"}','completed',0,NULL,0,1799488404.8264181614,1799488404.9660832881,NULL,1799488404.8264181614,1799488404.9660832881,'run.completed.ok','task execution completed','[]',11799488404.826417922,'77a4de9b:ce218ade',1799488414.846191883,NULL,1,'["leasehold:permitted", "limit:claude", "leasehold:agents", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('0e467270-2630-43d6-8f8b-1d3c59ec53ec',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo the >README"]}','completed',0,NULL,0,1799488404.9847850799,1799488406.2211499213,NULL,1799488404.9847850799,1799488406.2211499213,'run.completed.ok','task execution completed','[]',11799488404.98478508,'77a4de9b:ce218ade',1799488414.9989821911,NULL,1,'["leasehold:permitted", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('83061ba3-416e-4647-a480-851c3a3cf777',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "touch broken; false"]}','failed',1,NULL,0,1799488405.1016037464,1799488406.2137496472,'exit code 1',1799488405.1016037464,1799488406.2137496472,'run.failed.exit_nonzero','exit code 1','[]',11799488405.101604462,'77a4de9b:ce218ade',1799488415.1215026378,NULL,1,'["leasehold:permitted", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('86c99fc1-03b2-447a-9f18-74641579b727',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}','completed',0,NULL,0,1799488405.230939865,1799488405.4096343516,NULL,1799488405.230939865,1799488405.4096343516,'run.completed.ok','task execution completed','[]',11799488405.230939865,'77a4de9b:ce218ade',1799488415.3259921073,NULL,1,'["leasehold:permitted", "leasehold:batches", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('af57011f-a0de-49e6-8356-f3797f06f1f5',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}','completed',0,NULL,0,1799488405.230939865,1799488405.3846673965,NULL,1799488405.230939865,1799488405.3846673965,'run.completed.ok','task execution completed','[]',11799488405.230939865,'77a4de9b:ce218ade',1799488415.3260610103,NULL,1,'["leasehold:permitted", "leasehold:batches", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('31059599-1c08-4969-bce6-e6b1d087dfb1',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo Home >index"]}','completed',0,NULL,0,1799488405.6975712776,1799488406.563120842,NULL,1799488405.6975712776,1799488406.563120842,'run.completed.ok','task execution completed','[]',11799488405.6975708,'77a4de9b:ce218ade',1799488415.790646553,NULL,1,'["leasehold:permitted", "leasehold:option:merge", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('93cafd79-7e02-4803-a89f-c5cb1bb2c03a',NULL,NULL,'{}','leasehold:merge','{"task": "31059599-1c08-4969-bce6-e6b1d087dfb1", "name": "title", "base_branch": "main", "limit": "merge:main:25f6cb3e", "is_revert": false, "is_restored": false, "accepted": null, "repairs": 0, "obstacle": ""}','completed',0,NULL,0,1799488406.5625658034,1799488406.9578883647,NULL,1799488406.5625658034,1799488406.9578883647,'run.completed.ok','merged into leasehold-merged/main; check passed','[]',11799488405.6975708,'77a4de9b:ce218ade',1799488416.5830571651,NULL,1,'["leasehold:permitted", "limit:merge:main:25f6cb3e", "leasehold:option:merge", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('59424573-0010-431d-a22d-e18642d709c6',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}','failed',-9,'203c9a7d-186f-4f38-8d87-b238abf914cf',1,1799488408.228925705,1799488408.2868373393,'exit code -9',1799488408.228925705,1799488408.2868373393,'run.failed.exit_nonzero','exit code -9','[]',11799488408.228925704,'77a4de9b:ce218ade',1799488418.2601742744,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('83a6261a-ff25-4186-91db-cd6676eeb94f',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "false"]}','retry_wait',NULL,NULL,0,1799488408.4559400081,NULL,NULL,1799488408.4559400081,1799488408.5153050422,'run.retry_wait.backoff','failure 1 of 2 (exit code 1): next attempt in 2064877.0 s','[]',11799488408.455940246,NULL,NULL,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('f0d20b06-5a93-4f8d-940c-a15332c481b0',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$FIXTURE_ENDS\" ] || { echo >started; sleep 60; }"]}','running',NULL,NULL,0,1799488408.6700406074,NULL,NULL,1799488408.6700406074,1799488408.6871922015,'run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]',11799488408.67004013,'77a4de9b:ce218ade',1799488418.6871964931,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('2e2bf783-7d80-4c54-b948-ae04cd7970fc',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','waiting_dependency',NULL,NULL,0,1799488408.782742977,NULL,NULL,1799488408.782742977,1799488408.782742977,'run.waiting_dependency.not_before','waiting for its start time','[]',11799488408.782743453,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('156decd0-975e-414d-9b2b-ffcfd1945121',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','queued',NULL,NULL,0,1799488408.8161027431,NULL,NULL,1799488408.8161027431,NULL,NULL,NULL,NULL,11799488408.816102982,NULL,NULL,'host-a:gpu-exclusive',0,'["leasehold", "gpu-exclusive"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('2045d0e6-b329-4dd8-a49b-aaf370ffe5f8',NULL,NULL,'{}','agent','{"action_prompt": "tidy up"}','queued',NULL,NULL,0,1799488408.8380298614,NULL,NULL,1799488408.8380298614,NULL,NULL,NULL,NULL,1799488408.8380298614,NULL,NULL,NULL,0,'[]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('20aac938-af53-46a1-9099-132943e0e30e',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$COLOUR\" = blue ]"]}','queued',NULL,NULL,0,1799488408.8612780571,NULL,NULL,1799488408.8612780571,NULL,NULL,NULL,NULL,11799488408.861278533,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('445f201f-1820-4596-a3f1-7655c0b6034d',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','waiting_dependency',NULL,NULL,0,1799488408.8852410316,NULL,NULL,1799488408.8852410316,1799488408.8852410316,'run.waiting_dependency.tasks','waiting for its dependencies','[]',11799488408.885240555,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('7a8cfb6c-109e-43a0-a6f0-a62ffb91f644',NULL,NULL,'{}','leasehold:merge','{"task": "0e467270-2630-43d6-8f8b-1d3c59ec53ec", "name": "typo", "base_branch": "main", "limit": "merge:main:2745b789", "is_revert": false, "is_restored": false, "accepted": "; ", "repairs": 0, "obstacle": ""}','queued',NULL,NULL,0,1799488409.0853173733,NULL,NULL,1799488409.0853173733,NULL,NULL,NULL,NULL,11799488409.085317612,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:merge:main:2745b789", "leasehold:option:merge", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('a398704c-2717-49e6-a7b0-e73afcdc1c51',NULL,NULL,'{}','claude','{"prompt": "once more"}','queued',NULL,NULL,0,1799488409.194463253,NULL,NULL,1799488409.194463253,NULL,NULL,NULL,NULL,11799488409.194463729,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:claude", "leasehold:agents", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('03f80b2d-a732-4582-9a9b-13e4e8bfbeaf',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}','queued',NULL,NULL,0,1799488409.2348315715,NULL,NULL,1799488409.2348315715,NULL,NULL,NULL,NULL,11799488409.234830856,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:batch:pending:acd308a9", "leasehold:batches", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('6a61cc7a-c633-46f6-9c02-d12168d85b8f',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}','queued',NULL,NULL,0,1799488409.2348315715,NULL,NULL,1799488409.2348315715,NULL,NULL,NULL,NULL,11799488409.234830856,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:batch:pending:acd308a9", "leasehold:batches", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('0b156aca-79fd-4835-bd31-2e5348dab323',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$SHAPE\" = round ]"]}','queued',NULL,NULL,0,1799488409.3281288147,NULL,NULL,1799488409.3281288147,NULL,NULL,NULL,NULL,11799488409.328128815,NULL,NULL,NULL,0,'["leasehold:permitted", "leasehold:env"]','host',NULL,NULL);
CREATE TABLE status_transitions (
  id              TEXT NOT NULL PRIMARY KEY,
  entity_type     TEXT NOT NULL,
  entity_id       TEXT NOT NULL,
  previous_status TEXT,
  status          TEXT NOT NULL,
  reason_code     TEXT NOT NULL,
  reason_summary  TEXT,
  evidence_refs   JSON,
  source          TEXT NOT NULL,
  actor           TEXT,
  created_at      REAL NOT NULL,
  metadata        JSON
);
INSERT INTO status_transitions VALUES('01a2f9ddf9697459ad16661336593845','schedule_run','9acbec87-b733-4c1f-81b1-7033c3a84c60','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488403.81781888,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddf97c7179b4e3f9c0be0212c2','schedule_run','9acbec87-b733-4c1f-81b1-7033c3a84c60','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488403.8362343311,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfac8742590f1d50e5ea1c3d3','schedule_run','3fd2c3db-d1d3-4fc8-ad3f-c00e6b82ed89','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488404.1689007281,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfae5765186e737cd28be4bd0','schedule_run','3fd2c3db-d1d3-4fc8-ad3f-c00e6b82ed89','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488404.1978838443,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfaf576da92021315ae8a6688','schedule_run','721a3f51-76f7-4e8c-a537-c5e02069b2c8','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488404.2134778499,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfb0b73a780e6f492cc4ac69d','schedule_run','721a3f51-76f7-4e8c-a537-c5e02069b2c8','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488404.2351095676,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfb3e77429955c5d78e4be24c','schedule_run','c65b8ffa-4e4a-4220-980e-f901a19d71af','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488404.2862544059,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfb55707a993ff6ce8f4b8fd1','schedule_run','d2fed1ef-263d-459a-ad25-960623626439','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488404.3097918033,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfb5a712ba84bff778740d57c','schedule_run','c65b8ffa-4e4a-4220-980e-f901a19d71af','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488404.3147411347,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfb8177a59b75916720943ca4','schedule_run','d2fed1ef-263d-459a-ad25-960623626439','running','failed','run.failed.exit_nonzero','exit code 7','[]','system','task_worker',1799488404.3530066013,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfb9471ff874c7d40d0c91379','dispatch','01a2f9ddfb8177a59b75916720943ca4','pending','delivering','dispatch.delivering.attempt','attempt 1 of 12 by 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488404.3723697662,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfb97738fae1c4c899140e2cb','schedule_run','ddbc0f08-350e-4e2a-aa67-608861384147','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488404.3758928775,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfbae733bbcdc9694ec7cb011','schedule_run','ddbc0f08-350e-4e2a-aa67-608861384147','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488404.3985853195,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfbb07514accd183bfac7116c','dispatch','01a2f9ddfb8177a59b75916720943ca4','delivering','delivered','dispatch.delivered.transport_ok','the receiver accepted it','[]','system','77a4de9b:ce218ade',1799488404.4000003337,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfbc777218e06c8dec57ddb3c','dispatch','01a2f9ddfbae733bbcdc9694ec7cb011','pending','delivering','dispatch.delivering.attempt','attempt 1 of 1 by 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488404.423801899,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfbdd77e2b87f5abccc230dfc','dispatch','01a2f9ddfbae733bbcdc9694ec7cb011','delivering','dead_letter','dispatch.dead_letter.max_attempts','exit code 1','[]','system','77a4de9b:ce218ade',1799488404.4451184273,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfbf27455b0ec527540c28798','schedule_run','203c9a7d-186f-4f38-8d87-b238abf914cf','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488404.466966629,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfbf371d59fa23c89ace808c5','schedule_run','27721b9e-9121-4693-a0f5-3c3bc0a4cd1d','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488404.4670474529,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfc0670e38eaa213d4bf3dce3','schedule_run','08e45983-cfd2-4e5a-a34f-f0dfcbb2c0d5','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488404.4869136809,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfc1f71f2ab8164cb264565f1','schedule_run','203c9a7d-186f-4f38-8d87-b238abf914cf','running','failed','run.failed.exit_nonzero','exit code -9','[]','system','task_worker',1799488404.5112235546,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfc1f71f2ab8164cc5d749f20','schedule_run','27721b9e-9121-4693-a0f5-3c3bc0a4cd1d','running','retry_wait','run.retry_wait.backoff','failure 1 of 3 (exit code 1): next attempt in 0.0 s','[]','system','task_worker',1799488404.5118060112,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfc31740b8b8d8c2a6ef2f745','schedule_run','27721b9e-9121-4693-a0f5-3c3bc0a4cd1d','retry_wait','queued','run.queued.retry_due','backoff elapsed','[]','system','task_worker',1799488404.529569149,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfc3b7113a6b11e24914191cf','schedule_run','27721b9e-9121-4693-a0f5-3c3bc0a4cd1d','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488404.5396540165,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfc5074168cdd410f01904dcc','schedule_run','5a3207b6-7e12-4a77-b694-9dbfbffc2797','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488404.5603497029,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfc5976eca9b7a9fef261b138','schedule_run','27721b9e-9121-4693-a0f5-3c3bc0a4cd1d','running','retry_wait','run.retry_wait.backoff','failure 2 of 3 (exit code 1): next attempt in 0.0 s','[]','system','task_worker',1799488404.5691988468,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfc6d75169bbdedf3fc881624','schedule_run','27721b9e-9121-4693-a0f5-3c3bc0a4cd1d','retry_wait','queued','run.queued.retry_due','backoff elapsed','[]','system','task_worker',1799488404.5894641876,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfc7f77e5b2c2c24855894588','schedule_run','27721b9e-9121-4693-a0f5-3c3bc0a4cd1d','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488404.6077840328,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfc9270d7a3680ce21a4c8aa8','schedule_run','5a3207b6-7e12-4a77-b694-9dbfbffc2797','running','failed','run.failed.contract_unmet','exit code 0, but the contract is not met: the check "false" ended with exit code 1','[]','system','task_worker',1799488404.6261603832,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfc95722ca1f932f992a6bed8','schedule_run','08e45983-cfd2-4e5a-a34f-f0dfcbb2c0d5','running','timed_out','run.timed_out.deadline','the task took longer than its 0.1 s','[]','system','task_worker',1799488404.6296527385,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfca7702985c1bccd0facc935','schedule_run','27721b9e-9121-4693-a0f5-3c3bc0a4cd1d','running','failed','run.failed.exit_nonzero','exit code 1','[]','system','task_worker',1799488404.6474852561,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfd007222971c1012f25ab418','schedule_run','5c95c50d-61bc-4f3e-966d-6f91b116d250','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488404.7361598014,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfd4b76a882eecce105cf7099','schedule_run','5c95c50d-61bc-4f3e-966d-6f91b116d250','running','failed','run.failed.exit_nonzero','step 2: exit code 1','[]','system','task_worker',1799488404.8114640712,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfd6e711c82907da26608a79c','schedule_run','df6234e0-8677-4186-abf2-0e6765ffdb40','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488404.8461794853,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfde674bfa0966d3694692558','schedule_run','df6234e0-8677-4186-abf2-0e6765ffdb40','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488404.9660832881,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfe0674e0851524e4ba4d2d66','schedule_run','0e467270-2630-43d6-8f8b-1d3c59ec53ec','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488404.9989776611,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddfe81736eb3e117d3dc1af532','schedule_run','83061ba3-416e-4647-a480-851c3a3cf777','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488405.1214978694,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddff4d71acb7caf169e340ad90','schedule_run','86c99fc1-03b2-447a-9f18-74641579b727','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488405.3259868621,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddff4e734ba0de0fc8944a093c','schedule_run','af57011f-a0de-49e6-8356-f3797f06f1f5','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488405.3260600567,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddff8873068b292b2a3878e5c7','schedule_run','af57011f-a0de-49e6-8356-f3797f06f1f5','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488405.3846673965,'{}');
INSERT INTO status_transitions VALUES('01a2f9ddffa17335b1b5ca65f719e52c','schedule_run','86c99fc1-03b2-447a-9f18-74641579b727','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488405.4096343516,'{}');
INSERT INTO status_transitions VALUES('01a2f9de005e7337804306371d6475eb','schedule_run','3c8b6603-12c1-43da-8eeb-483a26d036f6','queued','skipped','run.skipped.expired','expired before it started','[]','system','task_worker',1799488405.5985004902,'{}');
INSERT INTO status_transitions VALUES('01a2f9de011e7166804b4fdb51a5bfb2','schedule_run','31059599-1c08-4969-bce6-e6b1d087dfb1','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488405.7906408309,'{}');
INSERT INTO status_transitions VALUES('01a2f9de02c5725090c5bac5d329edb2','schedule_run','83061ba3-416e-4647-a480-851c3a3cf777','running','failed','run.failed.exit_nonzero','exit code 1','[]','system','task_worker',1799488406.2137496472,'{}');
INSERT INTO status_transitions VALUES('01a2f9de02cd77f399755aa2d9a0e85e','schedule_run','0e467270-2630-43d6-8f8b-1d3c59ec53ec','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488406.2211499213,'{}');
INSERT INTO status_transitions VALUES('01a2f9de042372268647438d795d5534','schedule_run','31059599-1c08-4969-bce6-e6b1d087dfb1','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488406.563120842,'{}');
INSERT INTO status_transitions VALUES('01a2f9de0437764ea11d4a1164783b81','schedule_run','93cafd79-7e02-4803-a89f-c5cb1bb2c03a','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488406.5830466747,'{}');
INSERT INTO status_transitions VALUES('01a2f9de05ad76e294fe9cbba414a019','schedule_run','93cafd79-7e02-4803-a89f-c5cb1bb2c03a','running','completed','run.completed.ok','merged into leasehold-merged/main; check passed','[]','system','task_worker',1799488406.9578883647,'{}');
INSERT INTO status_transitions VALUES('01a2f9de06167265b2b7180a99a64d1f','schedule_run','aa822f64-da1d-41bf-a66c-708af374425f','queued','cancelled','run.cancelled.orchestrator','task application cancelled before lease','[]','operator','user-a@host-a',1799488407.062362194,'{}');
INSERT INTO status_transitions VALUES('01a2f9de0ac4706ba3b0111dee56e301','schedule_run','59424573-0010-431d-a22d-e18642d709c6','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488408.2601690292,'{}');
INSERT INTO status_transitions VALUES('01a2f9de0ade750caf4bcab94cfd7137','schedule_run','59424573-0010-431d-a22d-e18642d709c6','running','failed','run.failed.exit_nonzero','exit code -9','[]','system','task_worker',1799488408.2868373393,'{}');
INSERT INTO status_transitions VALUES('01a2f9de0ba673bc98c0979e0ce5f809','schedule_run','83a6261a-ff25-4186-91db-cd6676eeb94f','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488408.4869134426,'{}');
INSERT INTO status_transitions VALUES('01a2f9de0bc3721bbfc467de1464d328','schedule_run','83a6261a-ff25-4186-91db-cd6676eeb94f','running','retry_wait','run.retry_wait.backoff','failure 1 of 2 (exit code 1): next attempt in 2064877.0 s','[]','system','task_worker',1799488408.5153050422,'{}');
INSERT INTO status_transitions VALUES('01a2f9de0c6f7233a3f694a4e017c84f','schedule_run','f0d20b06-5a93-4f8d-940c-a15332c481b0','queued','running','run.started.ok','claimed by host worker 77a4de9b:ce218ade','[]','system','77a4de9b:ce218ade',1799488408.6871922015,'{}');
INSERT INTO status_transitions VALUES('01a2f9de0ccf71d9863423080fe765c4','schedule_run','2e2bf783-7d80-4c54-b948-ae04cd7970fc','queued','waiting_dependency','run.waiting_dependency.not_before','waiting for its start time','[]','operator','user-a@host-a',1799488408.782742977,'{}');
INSERT INTO status_transitions VALUES('01a2f9de0d35739c9387f126b946f900','schedule_run','445f201f-1820-4596-a3f1-7655c0b6034d','queued','waiting_dependency','run.waiting_dependency.tasks','waiting for its dependencies','[]','operator','user-a@host-a',1799488408.8852410316,'{}');
CREATE TABLE workers (
  worker_id               TEXT NOT NULL PRIMARY KEY,
  advertised_capabilities JSON NOT NULL DEFAULT '[]',
  execution_targets       JSON NOT NULL DEFAULT '[]',
  last_heartbeat_at       REAL NOT NULL,
  leased_run_id           TEXT REFERENCES schedule_runs(id)
);
INSERT INTO workers VALUES('77a4de9b:ce218ade','["leasehold", "leasehold:formats", "leasehold:batches", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:network", "leasehold:option:no_prepare", "leasehold:option:repair", "leasehold:permitted", "leasehold:env", "leasehold:agents", "leasehold:worktrees", "leasehold:quotas", "leasehold:studio:77a4de9b"]','["host"]',1799488403.7969634532,NULL);
CREATE TABLE schema_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO schema_meta VALUES('version','4');
INSERT INTO schema_meta VALUES('lineage','lionagi');
INSERT INTO schema_meta VALUES('created_at','1799488403');
CREATE TABLE leasehold_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO leasehold_meta VALUES('store_id','11b265ba73c5d5e44803dddf63f4de4d');
INSERT INTO leasehold_meta VALUES('created_at','1799488403');
CREATE TABLE leasehold_tasks (
  task_id             TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  -- Directory, limits, timeout, retries and more, as one JSON object.
  settings            JSON,
  -- The values of its environment variables. They may be secret, so they are removed when the task has ended.
  variables           JSON,
  stdin               BLOB,
  cancel_requested_at REAL,
  cancel_source       TEXT,
  cancel_actor        TEXT,
  lease_expiries      INTEGER NOT NULL DEFAULT 0,
  -- How many attempts have failed by themselves.
  failures            INTEGER NOT NULL DEFAULT 0,
  -- When a waiting task goes back to the queue, and when a queued one is skipped.
  wake_at             REAL,
  expires_at          REAL
, name TEXT, named_at REAL, home TEXT, home_until REAL, not_before REAL, not_after REAL, submitter TEXT);
INSERT INTO leasehold_tasks VALUES('3fd2c3db-d1d3-4fc8-ad3f-c00e6b82ed89','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('721a3f51-76f7-4e8c-a537-c5e02069b2c8','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'build',1799488404.1900434494,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('c65b8ffa-4e4a-4220-980e-f901a19d71af','{"env": {"COLOUR": "***c65b8ffa-4e4a-4220-980e-f901a19d71af:7208a074"}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('d2fed1ef-263d-459a-ad25-960623626439','{"notify": {"to": "command:tell", "attempts": 12}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('ddbc0f08-350e-4e2a-aa67-608861384147','{"notify": {"to": "command:false", "attempts": 1}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('203c9a7d-186f-4f38-8d87-b238abf914cf','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('27721b9e-9121-4693-a0f5-3c3bc0a4cd1d','{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0}}',NULL,NULL,NULL,NULL,NULL,0,3,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('08e45983-cfd2-4e5a-a34f-f0dfcbb2c0d5','{"timeout": 0.1}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('5a3207b6-7e12-4a77-b694-9dbfbffc2797','{"contract": {"check": {"argv": ["false"], "timeout": 60.0}}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('3c8b6603-12c1-43da-8eeb-483a26d036f6','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,1799488405.5735926628,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('aa822f64-da1d-41bf-a66c-708af374425f','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('5c95c50d-61bc-4f3e-966d-6f91b116d250','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('df6234e0-8677-4186-abf2-0e6765ffdb40','{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit"}, "snapshot": "/fixture/state/environments/65bbbbe7b1167374fe5c8d059702fbf9/01a2f9ddfd4a73e997dd542e6fc49abc"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('0e467270-2630-43d6-8f8b-1d3c59ec53ec','{"cwd": "/fixture/shop", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "6bf8bc03ce9ef00032d38bc5e2f68717e0e0eff6", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/65bbbbe7b1167374fe5c8d059702fbf9/01a2f9ddfdd0776c89bb1f18f38d80b7"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'typo',1799488404.9847850799,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('83061ba3-416e-4647-a480-851c3a3cf777','{"cwd": "/fixture/shop", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "6bf8bc03ce9ef00032d38bc5e2f68717e0e0eff6", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/65bbbbe7b1167374fe5c8d059702fbf9/01a2f9ddfe4a77dcaae3f1923996b2ee"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,'boot-a:fe00:10010656',1799492005.5620276927,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('86c99fc1-03b2-447a-9f18-74641579b727','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/65bbbbe7b1167374fe5c8d059702fbf9/01a2f9ddfee6713294d93ad42c256bca", "batch": "997bbf34-0521-4937-b838-c67c73c8a09b"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'sweep.1',1799488405.230939865,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('af57011f-a0de-49e6-8356-f3797f06f1f5','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/65bbbbe7b1167374fe5c8d059702fbf9/01a2f9ddfee6713294d93ad42c256bca", "batch": "997bbf34-0521-4937-b838-c67c73c8a09b"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'sweep.2',1799488405.230939865,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('31059599-1c08-4969-bce6-e6b1d087dfb1','{"cwd": "/fixture/site", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "db89ee980c35684b93b2eda352af91b0eaf7cd99", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/65bbbbe7b1167374fe5c8d059702fbf9/01a2f9de004670eeb798f07f5b16490c", "merge": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'title',1799488405.6975712776,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('93cafd79-7e02-4803-a89f-c5cb1bb2c03a','{"cwd": "/fixture/site", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "db89ee980c35684b93b2eda352af91b0eaf7cd99", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/65bbbbe7b1167374fe5c8d059702fbf9/01a2f9de004670eeb798f07f5b16490c", "merge": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'merge:title',1799488406.5625658034,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('59424573-0010-431d-a22d-e18642d709c6','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('83a6261a-ff25-4186-91db-cd6676eeb94f','{"retry": {"max_failures": 2, "base": 25920000.0, "cap": 25920000.0}}',NULL,NULL,NULL,NULL,NULL,0,1,1801553285.5233893395,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('f0d20b06-5a93-4f8d-940c-a15332c481b0','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('2e2bf783-7d80-4c54-b948-ae04cd7970fc','{}',NULL,NULL,NULL,NULL,NULL,0,0,2663402008.7616949081,NULL,NULL,NULL,NULL,NULL,2663402008.7616949081,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('156decd0-975e-414d-9b2b-ffcfd1945121','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('2045d0e6-b329-4dd8-a49b-aaf370ffe5f8','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('20aac938-af53-46a1-9099-132943e0e30e','{"env": {"COLOUR": "***20aac938-af53-46a1-9099-132943e0e30e:a2648d43"}, "timeout": 3600.0}','{"COLOUR": "blue"}',NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('445f201f-1820-4596-a3f1-7655c0b6034d','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('7a8cfb6c-109e-43a0-a6f0-a62ffb91f644','{"cwd": "/fixture/shop", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "6bf8bc03ce9ef00032d38bc5e2f68717e0e0eff6", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/65bbbbe7b1167374fe5c8d059702fbf9/01a2f9de0dfb7320ad8da12463105f52", "merge": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'merge:typo',1799488409.0853173733,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('a398704c-2717-49e6-a7b0-e73afcdc1c51','{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit", "reply_to": "df6234e0-8677-4186-abf2-0e6765ffdb40"}, "snapshot": "/fixture/state/environments/65bbbbe7b1167374fe5c8d059702fbf9/01a2f9de0e65767eae4c38d9dbaa1085"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'again',1799488409.194463253,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('03f80b2d-a732-4582-9a9b-13e4e8bfbeaf','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/65bbbbe7b1167374fe5c8d059702fbf9/01a2f9de0e907165a0daed12c0bc1c04", "batch": "acd308a9-c93f-416b-846b-ca494d420c19"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'pending.1',1799488409.2348315715,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('6a61cc7a-c633-46f6-9c02-d12168d85b8f','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/65bbbbe7b1167374fe5c8d059702fbf9/01a2f9de0e907165a0daed12c0bc1c04", "batch": "acd308a9-c93f-416b-846b-ca494d420c19"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'pending.2',1799488409.2348315715,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('0b156aca-79fd-4835-bd31-2e5348dab323','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/65bbbbe7b1167374fe5c8d059702fbf9/01a2f9de0eee771e9f18eff0ae420d15"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
CREATE TABLE leasehold_steps (
  task_id   TEXT NOT NULL REFERENCES schedule_runs(id) ON DELETE CASCADE,
  step      INTEGER NOT NULL,
  name      TEXT,
  kind      TEXT NOT NULL,
  attempt   INTEGER NOT NULL,
  begun_at  REAL NOT NULL,
  ended_at  REAL,
  exit_code INTEGER,
  -- Why the runner ended the attempt here, if not for the exit code.
  problem   TEXT,
  PRIMARY KEY (task_id, step)
);
INSERT INTO leasehold_steps VALUES('5a3207b6-7e12-4a77-b694-9dbfbffc2797',1001,NULL,'check',1,1799488404.6031939983,1799488404.6031939983,1,'the check "false" ended with exit code 1');
INSERT INTO leasehold_steps VALUES('5c95c50d-61bc-4f3e-966d-6f91b116d250',1,NULL,'command',1,1799488404.7594213485,1799488404.7765703201,0,NULL);
INSERT INTO leasehold_steps VALUES('5c95c50d-61bc-4f3e-966d-6f91b116d250',2,NULL,'command',1,1799488404.7766015529,1799488404.7889029979,1,NULL);
CREATE TABLE leasehold_keys (
  "key"        TEXT NOT NULL PRIMARY KEY,
  payload_hash TEXT NOT NULL,
  task_id      TEXT NOT NULL,
  created_at   REAL NOT NULL
);
INSERT INTO leasehold_keys VALUES('gone:1','1d36b34a046fa389714a23006eb24618998ee91d857642d995a1d771445919ec','9acbec87-b733-4c1f-81b1-7033c3a84c60',1799488403.742360115);
INSERT INTO leasehold_keys VALUES('nightly:1','522bc436ddaf7d56839b145a7355c5ac8d4b2dbaf69b73211d3579d20b016153','3fd2c3db-d1d3-4fc8-ad3f-c00e6b82ed89',1799488404.1403496265);
CREATE TABLE leasehold_pauses (
  scope  TEXT NOT NULL CHECK (scope IN ('queue', 'kind', 'target')),
  -- The kind or the target; empty for the queue.
  value  TEXT NOT NULL,
  since  REAL NOT NULL,
  source TEXT NOT NULL,
  actor  TEXT NOT NULL,
  reason TEXT,
  PRIMARY KEY (scope, value)
);
INSERT INTO leasehold_pauses VALUES('kind','agent',1799488404.0045957565,'operator','user-a@host-a',NULL);
CREATE TABLE leasehold_workers (
  worker_id TEXT NOT NULL PRIMARY KEY,
  -- The kinds that it can run; NULL means any.
  kinds     JSON,
  -- The commands that it allows.
  commands  JSON,
  -- How long its leases last, in seconds.
  lease_ttl REAL,
  -- Its machine. Workers with the same text see each other's locks.
  machine   TEXT,
  -- Why it cannot start tasks at the moment.
  trouble   TEXT,
  left_at   REAL
, concurrency INTEGER, wanted_concurrency INTEGER, host TEXT, version TEXT, committed_at BIGINT, gpus TEXT);
INSERT INTO leasehold_workers VALUES('77a4de9b:ce218ade','["claude", "codex", "command", "gemini", "workflow"]','["claude", "false", "sh", "sleep", "tell", "true"]',10.0,'boot-a:fe00:10010656',NULL,NULL,4,NULL,'host-a','0.4.0',NULL,NULL);
CREATE TABLE dispatch_outbox (
  id TEXT NOT NULL,
  kind TEXT NOT NULL,
  deliver_to TEXT NOT NULL,
  payload JSON NOT NULL,
  dedup_key TEXT,
  status TEXT DEFAULT 'pending' NOT NULL CONSTRAINT ck_dispatch_outbox_status CHECK (status IN ('pending','delivering','delivered','acked','dead_letter','expired')),
  attempt INTEGER DEFAULT '0' NOT NULL,
  max_attempts INTEGER DEFAULT '8' NOT NULL,
  next_attempt_at FLOAT NOT NULL,
  ack_required INTEGER DEFAULT '0' NOT NULL,
  ack_token TEXT,
  session_id TEXT,
  schedule_run_id TEXT,
  last_error TEXT,
  created_at FLOAT NOT NULL,
  expires_at FLOAT,
  updated_at FLOAT,
  PRIMARY KEY (id),
  FOREIGN KEY(schedule_run_id) REFERENCES schedule_runs (id)
);
INSERT INTO dispatch_outbox VALUES('01a2f9ddfb8177a59b75916720943ca4','leasehold.task_ended','command:tell','{"type": "leasehold.task_ended", "event": "01a2f9ddfb8177a59b75916720943ca4", "timestamp": "2027-01-09T09:53:24.353Z", "data": {"task_id": "d2fed1ef-263d-459a-ad25-960623626439", "kind": "command", "status": "failed", "reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "created_at": 1799488404.2838113, "ended_at": 1799488404.3530066, "run_id": "d2fed1ef-263d-459a-ad25-960623626439", "name": null, "needs_attention": true, "branch": null, "diffstat": null}, "title": "Task d2fed1ef failed", "text": "Task d2fed1ef failed after 43 ms: exit code 7."}','leasehold.task_ended:d2fed1ef-263d-459a-ad25-960623626439','delivered',1,12,11799488419.372369766,0,NULL,NULL,'d2fed1ef-263d-459a-ad25-960623626439',NULL,1799488404.3530066013,NULL,1799488404.4000003337);
INSERT INTO dispatch_outbox VALUES('01a2f9ddfbae733bbcdc9694ec7cb011','leasehold.task_ended','command:false','{"type": "leasehold.task_ended", "event": "01a2f9ddfbae733bbcdc9694ec7cb011", "timestamp": "2027-01-09T09:53:24.398Z", "data": {"task_id": "ddbc0f08-350e-4e2a-aa67-608861384147", "kind": "command", "status": "completed", "reason_code": "run.completed.ok", "exit_code": 0, "attempts": 1, "created_at": 1799488404.3400319, "ended_at": 1799488404.3985853, "run_id": "ddbc0f08-350e-4e2a-aa67-608861384147", "name": null, "needs_attention": false, "branch": null, "diffstat": null}, "title": "Task ddbc0f08 completed", "text": "Task ddbc0f08 completed in 22 ms."}','leasehold.task_ended:ddbc0f08-350e-4e2a-aa67-608861384147','dead_letter',1,1,11799488419.423801422,0,NULL,NULL,'ddbc0f08-350e-4e2a-aa67-608861384147','exit code 1',1799488404.3985853195,NULL,1799488404.4451184273);
CREATE TABLE leasehold_events (
  number        INTEGER NOT NULL PRIMARY KEY,
  -- The order on PostgreSQL. SQLite has one writer at a time.
  stamp         BIGINT NOT NULL DEFAULT 0,
  created_at    REAL NOT NULL,
  -- No foreign key: an event outlives its task.
  task_id       TEXT NOT NULL,
  -- The first status of a new task. Other events have a transition instead.
  status        TEXT,
  transition_id TEXT
);
INSERT INTO leasehold_events VALUES(1,0,1799488403.742360115,'9acbec87-b733-4c1f-81b1-7033c3a84c60','queued',NULL);
INSERT INTO leasehold_events VALUES(2,0,1799488403.81781888,'9acbec87-b733-4c1f-81b1-7033c3a84c60',NULL,'01a2f9ddf9697459ad16661336593845');
INSERT INTO leasehold_events VALUES(3,0,1799488403.8362343311,'9acbec87-b733-4c1f-81b1-7033c3a84c60',NULL,'01a2f9ddf97c7179b4e3f9c0be0212c2');
INSERT INTO leasehold_events VALUES(4,0,1799488404.1403496265,'3fd2c3db-d1d3-4fc8-ad3f-c00e6b82ed89','queued',NULL);
INSERT INTO leasehold_events VALUES(5,0,1799488404.1689007281,'3fd2c3db-d1d3-4fc8-ad3f-c00e6b82ed89',NULL,'01a2f9ddfac8742590f1d50e5ea1c3d3');
INSERT INTO leasehold_events VALUES(6,0,1799488404.1900434494,'721a3f51-76f7-4e8c-a537-c5e02069b2c8','queued',NULL);
INSERT INTO leasehold_events VALUES(7,0,1799488404.1978838443,'3fd2c3db-d1d3-4fc8-ad3f-c00e6b82ed89',NULL,'01a2f9ddfae5765186e737cd28be4bd0');
INSERT INTO leasehold_events VALUES(8,0,1799488404.2134778499,'721a3f51-76f7-4e8c-a537-c5e02069b2c8',NULL,'01a2f9ddfaf576da92021315ae8a6688');
INSERT INTO leasehold_events VALUES(9,0,1799488404.2351095676,'721a3f51-76f7-4e8c-a537-c5e02069b2c8',NULL,'01a2f9ddfb0b73a780e6f492cc4ac69d');
INSERT INTO leasehold_events VALUES(10,0,1799488404.2530915736,'c65b8ffa-4e4a-4220-980e-f901a19d71af','queued',NULL);
INSERT INTO leasehold_events VALUES(11,0,1799488404.2838113308,'d2fed1ef-263d-459a-ad25-960623626439','queued',NULL);
INSERT INTO leasehold_events VALUES(12,0,1799488404.2862544059,'c65b8ffa-4e4a-4220-980e-f901a19d71af',NULL,'01a2f9ddfb3e77429955c5d78e4be24c');
INSERT INTO leasehold_events VALUES(13,0,1799488404.3097918033,'d2fed1ef-263d-459a-ad25-960623626439',NULL,'01a2f9ddfb55707a993ff6ce8f4b8fd1');
INSERT INTO leasehold_events VALUES(14,0,1799488404.3147411347,'c65b8ffa-4e4a-4220-980e-f901a19d71af',NULL,'01a2f9ddfb5a712ba84bff778740d57c');
INSERT INTO leasehold_events VALUES(15,0,1799488404.3400318622,'ddbc0f08-350e-4e2a-aa67-608861384147','queued',NULL);
INSERT INTO leasehold_events VALUES(16,0,1799488404.3530066013,'d2fed1ef-263d-459a-ad25-960623626439',NULL,'01a2f9ddfb8177a59b75916720943ca4');
INSERT INTO leasehold_events VALUES(17,0,1799488404.3758928775,'ddbc0f08-350e-4e2a-aa67-608861384147',NULL,'01a2f9ddfb97738fae1c4c899140e2cb');
INSERT INTO leasehold_events VALUES(18,0,1799488404.3985853195,'ddbc0f08-350e-4e2a-aa67-608861384147',NULL,'01a2f9ddfbae733bbcdc9694ec7cb011');
INSERT INTO leasehold_events VALUES(19,0,1799488404.4020044802,'203c9a7d-186f-4f38-8d87-b238abf914cf','queued',NULL);
INSERT INTO leasehold_events VALUES(20,0,1799488404.441083908,'27721b9e-9121-4693-a0f5-3c3bc0a4cd1d','queued',NULL);
INSERT INTO leasehold_events VALUES(21,0,1799488404.466966629,'203c9a7d-186f-4f38-8d87-b238abf914cf',NULL,'01a2f9ddfbf27455b0ec527540c28798');
INSERT INTO leasehold_events VALUES(22,0,1799488404.4670474529,'27721b9e-9121-4693-a0f5-3c3bc0a4cd1d',NULL,'01a2f9ddfbf371d59fa23c89ace808c5');
INSERT INTO leasehold_events VALUES(23,0,1799488404.4706280231,'08e45983-cfd2-4e5a-a34f-f0dfcbb2c0d5','queued',NULL);
INSERT INTO leasehold_events VALUES(24,0,1799488404.4869136809,'08e45983-cfd2-4e5a-a34f-f0dfcbb2c0d5',NULL,'01a2f9ddfc0670e38eaa213d4bf3dce3');
INSERT INTO leasehold_events VALUES(25,0,1799488404.5112235546,'203c9a7d-186f-4f38-8d87-b238abf914cf',NULL,'01a2f9ddfc1f71f2ab8164cb264565f1');
INSERT INTO leasehold_events VALUES(26,0,1799488404.5118060112,'27721b9e-9121-4693-a0f5-3c3bc0a4cd1d',NULL,'01a2f9ddfc1f71f2ab8164cc5d749f20');
INSERT INTO leasehold_events VALUES(27,0,1799488404.529569149,'27721b9e-9121-4693-a0f5-3c3bc0a4cd1d',NULL,'01a2f9ddfc31740b8b8d8c2a6ef2f745');
INSERT INTO leasehold_events VALUES(28,0,1799488404.5338370799,'5a3207b6-7e12-4a77-b694-9dbfbffc2797','queued',NULL);
INSERT INTO leasehold_events VALUES(29,0,1799488404.5396540165,'27721b9e-9121-4693-a0f5-3c3bc0a4cd1d',NULL,'01a2f9ddfc3b7113a6b11e24914191cf');
INSERT INTO leasehold_events VALUES(30,0,1799488404.5603497029,'5a3207b6-7e12-4a77-b694-9dbfbffc2797',NULL,'01a2f9ddfc5074168cdd410f01904dcc');
INSERT INTO leasehold_events VALUES(31,0,1799488404.5691988468,'27721b9e-9121-4693-a0f5-3c3bc0a4cd1d',NULL,'01a2f9ddfc5976eca9b7a9fef261b138');
INSERT INTO leasehold_events VALUES(32,0,1799488404.5894641876,'27721b9e-9121-4693-a0f5-3c3bc0a4cd1d',NULL,'01a2f9ddfc6d75169bbdedf3fc881624');
INSERT INTO leasehold_events VALUES(33,0,1799488404.6077840328,'27721b9e-9121-4693-a0f5-3c3bc0a4cd1d',NULL,'01a2f9ddfc7f77e5b2c2c24855894588');
INSERT INTO leasehold_events VALUES(34,0,1799488404.624130249,'3c8b6603-12c1-43da-8eeb-483a26d036f6','queued',NULL);
INSERT INTO leasehold_events VALUES(35,0,1799488404.6261603832,'5a3207b6-7e12-4a77-b694-9dbfbffc2797',NULL,'01a2f9ddfc9270d7a3680ce21a4c8aa8');
INSERT INTO leasehold_events VALUES(36,0,1799488404.6296527385,'08e45983-cfd2-4e5a-a34f-f0dfcbb2c0d5',NULL,'01a2f9ddfc95722ca1f932f992a6bed8');
INSERT INTO leasehold_events VALUES(37,0,1799488404.6474852561,'27721b9e-9121-4693-a0f5-3c3bc0a4cd1d',NULL,'01a2f9ddfca7702985c1bccd0facc935');
INSERT INTO leasehold_events VALUES(38,0,1799488404.6863522529,'aa822f64-da1d-41bf-a66c-708af374425f','queued',NULL);
INSERT INTO leasehold_events VALUES(39,0,1799488404.7208006381,'5c95c50d-61bc-4f3e-966d-6f91b116d250','queued',NULL);
INSERT INTO leasehold_events VALUES(40,0,1799488404.7361598014,'5c95c50d-61bc-4f3e-966d-6f91b116d250',NULL,'01a2f9ddfd007222971c1012f25ab418');
INSERT INTO leasehold_events VALUES(41,0,1799488404.8114640712,'5c95c50d-61bc-4f3e-966d-6f91b116d250',NULL,'01a2f9ddfd4b76a882eecce105cf7099');
INSERT INTO leasehold_events VALUES(42,0,1799488404.8264181614,'df6234e0-8677-4186-abf2-0e6765ffdb40','queued',NULL);
INSERT INTO leasehold_events VALUES(43,0,1799488404.8461794853,'df6234e0-8677-4186-abf2-0e6765ffdb40',NULL,'01a2f9ddfd6e711c82907da26608a79c');
INSERT INTO leasehold_events VALUES(44,0,1799488404.9660832881,'df6234e0-8677-4186-abf2-0e6765ffdb40',NULL,'01a2f9ddfde674bfa0966d3694692558');
INSERT INTO leasehold_events VALUES(45,0,1799488404.9847850799,'0e467270-2630-43d6-8f8b-1d3c59ec53ec','queued',NULL);
INSERT INTO leasehold_events VALUES(46,0,1799488404.9989776611,'0e467270-2630-43d6-8f8b-1d3c59ec53ec',NULL,'01a2f9ddfe0674e0851524e4ba4d2d66');
INSERT INTO leasehold_events VALUES(47,0,1799488405.1016037464,'83061ba3-416e-4647-a480-851c3a3cf777','queued',NULL);
INSERT INTO leasehold_events VALUES(48,0,1799488405.1214978694,'83061ba3-416e-4647-a480-851c3a3cf777',NULL,'01a2f9ddfe81736eb3e117d3dc1af532');
INSERT INTO leasehold_events VALUES(49,0,1799488405.230939865,'86c99fc1-03b2-447a-9f18-74641579b727','queued',NULL);
INSERT INTO leasehold_events VALUES(50,0,1799488405.230939865,'af57011f-a0de-49e6-8356-f3797f06f1f5','queued',NULL);
INSERT INTO leasehold_events VALUES(51,0,1799488405.3259868621,'86c99fc1-03b2-447a-9f18-74641579b727',NULL,'01a2f9ddff4d71acb7caf169e340ad90');
INSERT INTO leasehold_events VALUES(52,0,1799488405.3260600567,'af57011f-a0de-49e6-8356-f3797f06f1f5',NULL,'01a2f9ddff4e734ba0de0fc8944a093c');
INSERT INTO leasehold_events VALUES(53,0,1799488405.3846673965,'af57011f-a0de-49e6-8356-f3797f06f1f5',NULL,'01a2f9ddff8873068b292b2a3878e5c7');
INSERT INTO leasehold_events VALUES(54,0,1799488405.4096343516,'86c99fc1-03b2-447a-9f18-74641579b727',NULL,'01a2f9ddffa17335b1b5ca65f719e52c');
INSERT INTO leasehold_events VALUES(55,0,1799488405.5985004902,'3c8b6603-12c1-43da-8eeb-483a26d036f6',NULL,'01a2f9de005e7337804306371d6475eb');
INSERT INTO leasehold_events VALUES(56,0,1799488405.6975712776,'31059599-1c08-4969-bce6-e6b1d087dfb1','queued',NULL);
INSERT INTO leasehold_events VALUES(57,0,1799488405.7906408309,'31059599-1c08-4969-bce6-e6b1d087dfb1',NULL,'01a2f9de011e7166804b4fdb51a5bfb2');
INSERT INTO leasehold_events VALUES(58,0,1799488406.2137496472,'83061ba3-416e-4647-a480-851c3a3cf777',NULL,'01a2f9de02c5725090c5bac5d329edb2');
INSERT INTO leasehold_events VALUES(59,0,1799488406.2211499213,'0e467270-2630-43d6-8f8b-1d3c59ec53ec',NULL,'01a2f9de02cd77f399755aa2d9a0e85e');
INSERT INTO leasehold_events VALUES(60,0,1799488406.563120842,'31059599-1c08-4969-bce6-e6b1d087dfb1',NULL,'01a2f9de042372268647438d795d5534');
INSERT INTO leasehold_events VALUES(61,0,1799488406.5625658034,'93cafd79-7e02-4803-a89f-c5cb1bb2c03a','queued',NULL);
INSERT INTO leasehold_events VALUES(62,0,1799488406.5830466747,'93cafd79-7e02-4803-a89f-c5cb1bb2c03a',NULL,'01a2f9de0437764ea11d4a1164783b81');
INSERT INTO leasehold_events VALUES(63,0,1799488406.9578883647,'93cafd79-7e02-4803-a89f-c5cb1bb2c03a',NULL,'01a2f9de05ad76e294fe9cbba414a019');
INSERT INTO leasehold_events VALUES(64,0,1799488407.062362194,'aa822f64-da1d-41bf-a66c-708af374425f',NULL,'01a2f9de06167265b2b7180a99a64d1f');
INSERT INTO leasehold_events VALUES(65,0,1799488408.228925705,'59424573-0010-431d-a22d-e18642d709c6','queued',NULL);
INSERT INTO leasehold_events VALUES(66,0,1799488408.2601690292,'59424573-0010-431d-a22d-e18642d709c6',NULL,'01a2f9de0ac4706ba3b0111dee56e301');
INSERT INTO leasehold_events VALUES(67,0,1799488408.2868373393,'59424573-0010-431d-a22d-e18642d709c6',NULL,'01a2f9de0ade750caf4bcab94cfd7137');
INSERT INTO leasehold_events VALUES(68,0,1799488408.4559400081,'83a6261a-ff25-4186-91db-cd6676eeb94f','queued',NULL);
INSERT INTO leasehold_events VALUES(69,0,1799488408.4869134426,'83a6261a-ff25-4186-91db-cd6676eeb94f',NULL,'01a2f9de0ba673bc98c0979e0ce5f809');
INSERT INTO leasehold_events VALUES(70,0,1799488408.5153050422,'83a6261a-ff25-4186-91db-cd6676eeb94f',NULL,'01a2f9de0bc3721bbfc467de1464d328');
INSERT INTO leasehold_events VALUES(71,0,1799488408.6700406074,'f0d20b06-5a93-4f8d-940c-a15332c481b0','queued',NULL);
INSERT INTO leasehold_events VALUES(72,0,1799488408.6871922015,'f0d20b06-5a93-4f8d-940c-a15332c481b0',NULL,'01a2f9de0c6f7233a3f694a4e017c84f');
INSERT INTO leasehold_events VALUES(73,0,1799488408.782742977,'2e2bf783-7d80-4c54-b948-ae04cd7970fc','queued',NULL);
INSERT INTO leasehold_events VALUES(74,0,1799488408.782742977,'2e2bf783-7d80-4c54-b948-ae04cd7970fc',NULL,'01a2f9de0ccf71d9863423080fe765c4');
INSERT INTO leasehold_events VALUES(75,0,1799488408.8161027431,'156decd0-975e-414d-9b2b-ffcfd1945121','queued',NULL);
INSERT INTO leasehold_events VALUES(76,0,1799488408.8380298614,'2045d0e6-b329-4dd8-a49b-aaf370ffe5f8','queued',NULL);
INSERT INTO leasehold_events VALUES(77,0,1799488408.8612780571,'20aac938-af53-46a1-9099-132943e0e30e','queued',NULL);
INSERT INTO leasehold_events VALUES(78,0,1799488408.8852410316,'445f201f-1820-4596-a3f1-7655c0b6034d','queued',NULL);
INSERT INTO leasehold_events VALUES(79,0,1799488408.8852410316,'445f201f-1820-4596-a3f1-7655c0b6034d',NULL,'01a2f9de0d35739c9387f126b946f900');
INSERT INTO leasehold_events VALUES(80,0,1799488409.0853173733,'7a8cfb6c-109e-43a0-a6f0-a62ffb91f644','queued',NULL);
INSERT INTO leasehold_events VALUES(81,0,1799488409.194463253,'a398704c-2717-49e6-a7b0-e73afcdc1c51','queued',NULL);
INSERT INTO leasehold_events VALUES(82,0,1799488409.2348315715,'03f80b2d-a732-4582-9a9b-13e4e8bfbeaf','queued',NULL);
INSERT INTO leasehold_events VALUES(83,0,1799488409.2348315715,'6a61cc7a-c633-46f6-9c02-d12168d85b8f','queued',NULL);
INSERT INTO leasehold_events VALUES(84,0,1799488409.3281288147,'0b156aca-79fd-4835-bd31-2e5348dab323','queued',NULL);
CREATE TABLE leasehold_event_transitions (
  transition_id   TEXT NOT NULL PRIMARY KEY,
  previous_status TEXT,
  status          TEXT NOT NULL,
  reason_code     TEXT NOT NULL,
  source          TEXT NOT NULL,
  actor           TEXT,
  created_at      REAL NOT NULL
);
CREATE TABLE leasehold_transition_keys (
  task_id         TEXT NOT NULL REFERENCES schedule_runs(id) ON DELETE CASCADE,
  "key"           TEXT NOT NULL,
  content_hash    TEXT NOT NULL,
  transition_id   TEXT NOT NULL,
  event_id        TEXT NOT NULL,
  previous_status TEXT NOT NULL,
  status          TEXT NOT NULL,
  created_at      REAL NOT NULL,
  PRIMARY KEY (task_id, "key")
);
CREATE TABLE leasehold_dispatch_keys (
  dispatch_id     TEXT NOT NULL REFERENCES dispatch_outbox(id) ON DELETE CASCADE,
  "key"           TEXT NOT NULL,
  content_hash    TEXT NOT NULL,
  transition_id   TEXT NOT NULL,
  previous_status TEXT NOT NULL,
  status          TEXT NOT NULL,
  created_at      REAL NOT NULL,
  PRIMARY KEY (dispatch_id, "key")
);
CREATE TABLE leasehold_limits (
  name         TEXT NOT NULL PRIMARY KEY,
  -- NULL means any number.
  slots        INTEGER,
  closed_until REAL,
  reason       TEXT
);
INSERT INTO leasehold_limits VALUES('account',1,NULL,NULL);
INSERT INTO leasehold_limits VALUES('claude',NULL,NULL,NULL);
INSERT INTO leasehold_limits VALUES('merge:main:25f6cb3e',1,NULL,NULL);
INSERT INTO leasehold_limits VALUES('merge:main:2745b789',1,NULL,NULL);
INSERT INTO leasehold_limits VALUES('batch:pending:acd308a9',1,NULL,NULL);
CREATE TABLE leasehold_dependencies (
  task_id       TEXT NOT NULL REFERENCES schedule_runs(id) ON DELETE CASCADE,
  -- No foreign key: this task may be removed once it has ended.
  after_id      TEXT NOT NULL,
  -- Whether it must complete. Otherwise any end will do.
  must_complete INTEGER NOT NULL,
  -- The status with which it ended.
  ended_as      TEXT,
  PRIMARY KEY (task_id, after_id)
);
INSERT INTO leasehold_dependencies VALUES('445f201f-1820-4596-a3f1-7655c0b6034d','20aac938-af53-46a1-9099-132943e0e30e',1,NULL);
CREATE TABLE leasehold_schedules (
  name         TEXT NOT NULL PRIMARY KEY,
  cron         TEXT NOT NULL,
  zone         TEXT NOT NULL,
  -- How late a firing may be made up for, and how much each one is delayed at random, in seconds.
  catch_up     REAL NOT NULL,
  jitter       REAL NOT NULL,
  overlap      TEXT NOT NULL CHECK (overlap IN ('skip', 'queue', 'replace')),
  -- The task that it submits, its variables and its standard input.
  task         JSON NOT NULL,
  variables    JSON,
  stdin        BLOB,
  created_at   REAL NOT NULL,
  next_at      REAL NOT NULL,
  paused_at    REAL,
  fired_at     REAL,
  last_task_id TEXT,
  -- What became of the last firing, if it submitted nothing.
  note         TEXT
);
INSERT INTO leasehold_schedules VALUES('nightly','0 2 * * *','UTC',3600.0,0.0,'skip','{"spec": {"action_kind": "command", "args": {"action_command": "true"}, "execution_target": "host", "required_capabilities": ["leasehold:permitted", "leasehold:env"], "concurrency_key": null, "library_ref": null, "library_content_hash": null}, "settings": {"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/65bbbbe7b1167374fe5c8d059702fbf9/01a2f9ddfa6470a9940a6f31f3b4f26e"}, "name": "nightly", "priority": 0, "submitter": "user-a@host-a"}',NULL,NULL,1799488404.0731346607,1799546400.0,1799488404.1119441986,NULL,NULL,NULL);
CREATE TABLE leasehold_outputs (
  task_id TEXT NOT NULL REFERENCES schedule_runs(id) ON DELETE CASCADE,
  attempt INTEGER NOT NULL,
  host    TEXT NOT NULL,
  stdout  BLOB NOT NULL,
  stderr  BLOB NOT NULL, stdout_end BIGINT, stderr_end BIGINT,
  PRIMARY KEY (task_id, attempt)
);
CREATE TABLE IF NOT EXISTS "leasehold_attempts" (
  task_id        TEXT NOT NULL REFERENCES schedule_runs(id) ON DELETE CASCADE,
  attempt        INTEGER NOT NULL,
  owner          TEXT NOT NULL,
  ended_at       REAL NOT NULL,
  ended_by       TEXT NOT NULL,
  exit_code      INTEGER,
  signal         INTEGER,
  core_dumped    INTEGER,
  user_seconds   REAL,
  system_seconds REAL,
  max_rss_kib    BIGINT,
  leftovers      INTEGER,
  input_tokens   BIGINT,
  output_tokens  BIGINT,
  cost_usd       REAL,
  PRIMARY KEY (task_id, attempt)
) WITHOUT ROWID;
INSERT INTO leasehold_attempts VALUES('08e45983-cfd2-4e5a-a34f-f0dfcbb2c0d5',1,'77a4de9b:ce218ade',1799488404.6296527385,'timeout',NULL,15,0,0.0012689999999999999457,0.0025260000000000000335,9136,1,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('0e467270-2630-43d6-8f8b-1d3c59ec53ec',1,'77a4de9b:ce218ade',1799488406.2211499213,'task',0,NULL,0,0.06668599999999999528,0.053906000000000002525,34508,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('203c9a7d-186f-4f38-8d87-b238abf914cf',1,'77a4de9b:ce218ade',1799488404.5112235546,'task',NULL,9,0,0.0023140000000000000845,0.0,9136,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('27721b9e-9121-4693-a0f5-3c3bc0a4cd1d',1,'77a4de9b:ce218ade',1799488404.5118060112,'task',1,NULL,0,0.0015779999999999999756,0.0,9100,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('27721b9e-9121-4693-a0f5-3c3bc0a4cd1d',2,'77a4de9b:ce218ade',1799488404.5691988468,'task',1,NULL,0,0.0,0.0016579999999999999685,9136,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('27721b9e-9121-4693-a0f5-3c3bc0a4cd1d',3,'77a4de9b:ce218ade',1799488404.6474852561,'task',1,NULL,0,0.0021189999999999997899,0.0,9136,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('31059599-1c08-4969-bce6-e6b1d087dfb1',1,'77a4de9b:ce218ade',1799488406.563120842,'task',0,NULL,0,0.058498000000000001386,0.069259000000000001118,34604,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('3fd2c3db-d1d3-4fc8-ad3f-c00e6b82ed89',1,'77a4de9b:ce218ade',1799488404.1978838443,'task',0,NULL,0,0.0024120000000000000814,0.0,9136,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('59424573-0010-431d-a22d-e18642d709c6',1,'77a4de9b:ce218ade',1799488408.2868373393,'task',NULL,9,0,0.0027130000000000001336,0.0,9096,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('5a3207b6-7e12-4a77-b694-9dbfbffc2797',1,'77a4de9b:ce218ade',1799488404.6261603832,'task',0,NULL,0,0.0039449999999999997221,0.010361999999999999683,36740,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('5c95c50d-61bc-4f3e-966d-6f91b116d250',1,'77a4de9b:ce218ade',1799488404.8114640712,'task',1,NULL,0,0.023952000000000001067,0.0024450000000000001246,35776,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('721a3f51-76f7-4e8c-a537-c5e02069b2c8',1,'77a4de9b:ce218ade',1799488404.2351095676,'task',0,NULL,0,0.001894999999999999983,0.0,9132,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('83061ba3-416e-4647-a480-851c3a3cf777',1,'77a4de9b:ce218ade',1799488406.2137496472,'task',1,NULL,0,0.022627999999999998809,0.032661999999999996591,32856,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('83a6261a-ff25-4186-91db-cd6676eeb94f',1,'77a4de9b:ce218ade',1799488408.5153050422,'task',1,NULL,0,0.0022999999999999999611,0.0,9132,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('86c99fc1-03b2-447a-9f18-74641579b727',1,'77a4de9b:ce218ade',1799488405.4096343516,'task',0,NULL,0,0.00218000000000000008,0.0,9356,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('93cafd79-7e02-4803-a89f-c5cb1bb2c03a',1,'77a4de9b:ce218ade',1799488406.9578883647,'task',0,NULL,0,0.049984000000000000651,0.094548999999999994159,35076,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('af57011f-a0de-49e6-8356-f3797f06f1f5',1,'77a4de9b:ce218ade',1799488405.3846673965,'task',0,NULL,0,0.0019910000000000001481,0.0,9356,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('c65b8ffa-4e4a-4220-980e-f901a19d71af',1,'77a4de9b:ce218ade',1799488404.3147411347,'task',0,NULL,0,0.0017249999999999999708,0.0,9132,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('d2fed1ef-263d-459a-ad25-960623626439',1,'77a4de9b:ce218ade',1799488404.3530066013,'task',7,NULL,0,0.0019650000000000001666,0.0,9132,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('ddbc0f08-350e-4e2a-aa67-608861384147',1,'77a4de9b:ce218ade',1799488404.3985853195,'task',0,NULL,0,0.0,0.0025650000000000000056,9136,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('df6234e0-8677-4186-abf2-0e6765ffdb40',1,'77a4de9b:ce218ade',1799488404.9660832881,'task',0,NULL,0,0.017334999999999999714,0.0047229999999999997678,9392,0,3000,300,0.017999999999999998639);
CREATE TABLE leasehold_agent_runs (
  task_id      TEXT NOT NULL REFERENCES schedule_runs(id) ON DELETE CASCADE,
  attempt      INTEGER NOT NULL,
  ended_at     REAL NOT NULL,
  format       TEXT,
  session      TEXT,
  answer       TEXT,
  denied       JSON NOT NULL,
  check_output TEXT,
  -- Whether it was killed before it could report its cost.
  is_cut_short INTEGER NOT NULL,
  PRIMARY KEY (task_id, attempt)
);
INSERT INTO leasehold_agent_runs VALUES('df6234e0-8677-4186-abf2-0e6765ffdb40',1,1799488404.9649658203,'claude','894c178f-0ef8-4ab0-9469-a923df4fdecc',replace('The work is done.\n\n- first finding\n- second finding','\n',char(10)),'[]',NULL,0);
CREATE TABLE leasehold_conversations (
  id            TEXT NOT NULL PRIMARY KEY,
  session       TEXT NOT NULL,
  host          TEXT,
  directory     TEXT NOT NULL,
  -- Agents report running totals of a session. So much of them is counted in attempts.
  input_tokens  BIGINT NOT NULL,
  output_tokens BIGINT NOT NULL,
  cost_usd      REAL NOT NULL
);
INSERT INTO leasehold_conversations VALUES('df6234e0-8677-4186-abf2-0e6765ffdb40','894c178f-0ef8-4ab0-9469-a923df4fdecc',NULL,'/fixture',3000,300,0.017999999999999998639);
CREATE TABLE leasehold_replies (
  task_id      TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  conversation TEXT NOT NULL
);
INSERT INTO leasehold_replies VALUES('a398704c-2717-49e6-a7b0-e73afcdc1c51','df6234e0-8677-4186-abf2-0e6765ffdb40');
CREATE TABLE leasehold_lineage (
  task_id    TEXT NOT NULL PRIMARY KEY,
  parent_id  TEXT,
  created_at REAL NOT NULL,
  -- The final status of a removed task. NULL while the task is in schedule_runs.
  ended_as   TEXT
);
CREATE TABLE leasehold_removed_costs (
  task_id       TEXT NOT NULL,
  number        INTEGER NOT NULL,
  ended_at      REAL NOT NULL,
  name          TEXT,
  kind          TEXT,
  input_tokens  BIGINT,
  output_tokens BIGINT,
  cost_usd      REAL, needs TEXT,
  PRIMARY KEY (task_id, number)
);
CREATE TABLE leasehold_worktrees (
  task_id      TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  attempt      INTEGER NOT NULL,
  -- The id of the first task that used the tree. Its replies share it.
  tree_id      TEXT NOT NULL,
  host_id      TEXT NOT NULL,
  host         TEXT NOT NULL,
  repository   TEXT NOT NULL,
  path         TEXT NOT NULL,
  base         TEXT NOT NULL,
  base_name    TEXT NOT NULL,
  branch       TEXT,
  head         TEXT NOT NULL,
  is_committed INTEGER NOT NULL,
  files        BIGINT NOT NULL,
  insertions   BIGINT NOT NULL,
  deletions    BIGINT NOT NULL,
  state        TEXT NOT NULL,
  kept_reason  TEXT,
  kept_bytes   BIGINT,
  updated_at   REAL NOT NULL,
  -- The beginning of the diff, for hosts that lack the repository.
  diff         JSON
);
INSERT INTO leasehold_worktrees VALUES('0e467270-2630-43d6-8f8b-1d3c59ec53ec',1,'0e467270-2630-43d6-8f8b-1d3c59ec53ec','77a4de9b','host-a','/fixture/shop','/fixture/state/worktrees/0e467270-eb74d937','6bf8bc03ce9ef00032d38bc5e2f68717e0e0eff6','main','leasehold/typo','a3bc6046170b8505ac921978d6dc31f1c5dc68fc',1,1,1,1,'removed',NULL,NULL,1799488406.2092740535,'{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "README", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/README b/README\nindex 16984df..41d25f5 100644\n--- a/README\n+++ b/README\n@@ -1 +1 @@\n-teh\n+the\n", "is_truncated": false}');
INSERT INTO leasehold_worktrees VALUES('83061ba3-416e-4647-a480-851c3a3cf777',1,'83061ba3-416e-4647-a480-851c3a3cf777','77a4de9b','host-a','/fixture/shop','/fixture/state/worktrees/83061ba3-a4f1e296','6bf8bc03ce9ef00032d38bc5e2f68717e0e0eff6','main','leasehold/83061ba3','bc609d9f178bb2518a85f190524f514192370075',1,1,0,0,'removed',NULL,NULL,1799488406.3442385196,'{"stat": {"files": 1, "insertions": 0, "deletions": 0}, "files": [{"path": "broken", "old_path": null, "insertions": 0, "deletions": 0}], "patch": "diff --git a/broken b/broken\nnew file mode 100644\nindex 0000000..e69de29\n", "is_truncated": false}');
INSERT INTO leasehold_worktrees VALUES('31059599-1c08-4969-bce6-e6b1d087dfb1',1,'31059599-1c08-4969-bce6-e6b1d087dfb1','77a4de9b','host-a','/fixture/site','/fixture/state/worktrees/31059599-b5e30203','db89ee980c35684b93b2eda352af91b0eaf7cd99','main','leasehold/title','834c317e53e23b4339e972d274237fb9cf07a053',1,1,1,1,'removed',NULL,NULL,1799488406.5548193454,'{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "index", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/index b/index\nindex 5e72f75..2fd89ce 100644\n--- a/index\n+++ b/index\n@@ -1 +1 @@\n-home\n+Home\n", "is_truncated": false}');
CREATE TABLE leasehold_missed_runs (
  schedule TEXT NOT NULL REFERENCES leasehold_schedules(name) ON DELETE CASCADE,
  last_at  REAL NOT NULL,
  first_at REAL NOT NULL,
  -- The times of the schedule then. It may have been edited since.
  cron     TEXT NOT NULL,
  zone     TEXT NOT NULL,
  reason   TEXT NOT NULL,
  PRIMARY KEY (schedule, last_at)
);
CREATE TABLE leasehold_batches (
  id           TEXT NOT NULL PRIMARY KEY,
  name         TEXT NOT NULL,
  description  TEXT NOT NULL,
  -- The names of its parameters.
  column_names JSON NOT NULL,
  created_at   REAL NOT NULL,
  -- The limit that its tasks use. It exists while the batch is open, and has max_parallel slots.
  limit_name   TEXT,
  max_parallel INTEGER,
  halt_after   INTEGER,
  -- The failures that were left by the latest retry. They do not count towards halt_after.
  old_failures INTEGER NOT NULL,
  is_halted    INTEGER NOT NULL,
  notify       JSON,
  -- How often a retry has reopened it.
  reopened     INTEGER NOT NULL,
  ended_at     REAL,
  ended_as     TEXT
, submitter TEXT);
INSERT INTO leasehold_batches VALUES('997bbf34-0521-4937-b838-c67c73c8a09b','sweep','echo acc 0.{n}','["n"]',1799488405.230939865,NULL,NULL,NULL,0,0,NULL,0,1799488405.4393064975,'completed','user-a@host-a');
INSERT INTO leasehold_batches VALUES('acd308a9-c93f-416b-846b-ca494d420c19','pending','echo acc 0.{n}','["n"]',1799488409.2348315715,'batch:pending:acd308a9',1,NULL,0,0,NULL,0,NULL,NULL,'user-a@host-a');
CREATE TABLE leasehold_batch_tasks (
  batch_id   TEXT NOT NULL,
  number     INTEGER NOT NULL,
  task_id    TEXT NOT NULL,
  status     TEXT NOT NULL,
  parameters JSON NOT NULL,
  PRIMARY KEY (batch_id, number)
) WITHOUT ROWID;
INSERT INTO leasehold_batch_tasks VALUES('997bbf34-0521-4937-b838-c67c73c8a09b',1,'86c99fc1-03b2-447a-9f18-74641579b727','completed','["1"]');
INSERT INTO leasehold_batch_tasks VALUES('997bbf34-0521-4937-b838-c67c73c8a09b',2,'af57011f-a0de-49e6-8356-f3797f06f1f5','completed','["2"]');
INSERT INTO leasehold_batch_tasks VALUES('acd308a9-c93f-416b-846b-ca494d420c19',1,'03f80b2d-a732-4582-9a9b-13e4e8bfbeaf','queued','["1"]');
INSERT INTO leasehold_batch_tasks VALUES('acd308a9-c93f-416b-846b-ca494d420c19',2,'6a61cc7a-c633-46f6-9c02-d12168d85b8f','queued','["2"]');
CREATE TABLE leasehold_output_chunks (
  task_id    TEXT NOT NULL,
  attempt    INTEGER NOT NULL,
  -- The sum of stdout_end and stderr_end, which orders the chunks.
  written    BIGINT NOT NULL,
  -- The offsets in both streams at which the chunk ends.
  stdout_end BIGINT NOT NULL,
  stderr_end BIGINT NOT NULL,
  stored_at  REAL NOT NULL,
  host       TEXT NOT NULL,
  -- The format of an agent's output.
  format     TEXT,
  last_line  BLOB NOT NULL,
  pieces     BLOB NOT NULL,
  PRIMARY KEY (task_id, attempt, written)
);
CREATE TABLE leasehold_quotas (
  name            TEXT NOT NULL PRIMARY KEY,
  reserve_percent REAL,
  spend_usd       REAL,
  used_percent    REAL,
  resets_at       REAL,
  read_at         REAL
);
INSERT INTO leasehold_quotas VALUES('account',20.0,5.0,NULL,NULL,NULL);
CREATE TABLE leasehold_results (
  task_id      TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  -- The merge, revert or repair that follows the task. Its own id if it gets no merge because it needs attention.
  next_id      TEXT,
  -- The limit of the merged branch, if the task is one of those itself.
  merge_limit  TEXT,
  -- The last commit of the merged branch that held its work.
  merged_tip   TEXT,
  discarded_at REAL
);
INSERT INTO leasehold_results VALUES('93cafd79-7e02-4803-a89f-c5cb1bb2c03a',NULL,'merge:main:25f6cb3e',NULL,NULL);
INSERT INTO leasehold_results VALUES('31059599-1c08-4969-bce6-e6b1d087dfb1','93cafd79-7e02-4803-a89f-c5cb1bb2c03a',NULL,'10d3c34220c42f619ff2929759ea7d864e6d52fa',NULL);
INSERT INTO leasehold_results VALUES('83061ba3-416e-4647-a480-851c3a3cf777',NULL,NULL,NULL,1799488408.9732348918);
INSERT INTO leasehold_results VALUES('7a8cfb6c-109e-43a0-a6f0-a62ffb91f644',NULL,'merge:main:2745b789',NULL,NULL);
INSERT INTO leasehold_results VALUES('0e467270-2630-43d6-8f8b-1d3c59ec53ec','7a8cfb6c-109e-43a0-a6f0-a62ffb91f644',NULL,NULL,NULL);
CREATE INDEX idx_schedule_runs_queue ON schedule_runs (status, queued_at)
  WHERE status IN ('queued', 'retry_wait');
CREATE INDEX idx_schedule_runs_concurrency ON schedule_runs (concurrency_key, status)
  WHERE status IN ('queued', 'running', 'retry_wait');
CREATE INDEX idx_status_transitions_entity ON status_transitions (entity_type, entity_id, created_at);
CREATE TRIGGER leasehold_terminal_runs_stay
BEFORE UPDATE OF status, ended_at, exit_code, leased_by, lease_expires_at, lease_attempts ON schedule_runs
WHEN OLD.status IN ('completed', 'failed', 'timed_out', 'skipped', 'cancelled')
BEGIN
  SELECT RAISE(ABORT, 'a terminal run never changes');
END;
CREATE INDEX leasehold_wakes ON leasehold_tasks (wake_at, task_id) WHERE wake_at IS NOT NULL;
CREATE INDEX leasehold_expiries ON leasehold_tasks (expires_at, task_id) WHERE expires_at IS NOT NULL;
CREATE INDEX leasehold_queue ON schedule_runs (schedule_id, queued_at, id, action_kind, execution_target)
  WHERE status = 'queued' AND schedule_id IS NULL;
CREATE INDEX leasehold_ready ON schedule_runs (
  schedule_id,
  substr(action_kind || CASE WHEN action_kind = 'command' THEN ' ' || CASE WHEN json_valid(action_args)
      THEN replace(coalesce(json_extract(action_args, '$.action_command'), ''), char(31), '') ELSE '' END ELSE '' END
    || char(31) || coalesce(execution_target, '') || char(31) || coalesce(required_capabilities, '')
    || char(31) || coalesce(concurrency_key, ''), 1, 600),
  queued_at, id
) WHERE status = 'queued' AND schedule_id IS NULL;
CREATE INDEX leasehold_leases ON schedule_runs (status, lease_expires_at, id)
  WHERE status = 'running';
CREATE INDEX leasehold_busy_keys ON schedule_runs (status, concurrency_key)
  WHERE status = 'running' AND concurrency_key IS NOT NULL;
CREATE INDEX leasehold_waiting ON schedule_runs (id)
  WHERE status IN ('waiting_dependency', 'retry_wait');
CREATE INDEX leasehold_listing ON schedule_runs (created_at, id);
CREATE INDEX leasehold_children ON schedule_runs (chain_parent_id) WHERE chain_parent_id IS NOT NULL;
CREATE UNIQUE INDEX idx_dispatch_outbox_dedup ON dispatch_outbox (dedup_key)
  WHERE dedup_key IS NOT NULL;
CREATE INDEX idx_dispatch_outbox_due ON dispatch_outbox (status, next_attempt_at)
  WHERE status IN ('pending', 'delivering');
CREATE INDEX leasehold_notifications_due ON dispatch_outbox (kind, next_attempt_at, id)
  WHERE kind = 'leasehold.task_ended' AND status IN ('pending', 'delivering');
CREATE INDEX leasehold_notifications ON dispatch_outbox (created_at, id)
  WHERE kind = 'leasehold.task_ended';
CREATE INDEX leasehold_notifications_of_tasks ON dispatch_outbox (schedule_run_id)
  WHERE schedule_run_id IS NOT NULL;
CREATE INDEX leasehold_event_transitions_by_age ON leasehold_event_transitions (created_at);
CREATE TRIGGER leasehold_newest_event_stays BEFORE DELETE ON leasehold_events
WHEN OLD.number = (SELECT max(number) FROM leasehold_events)
BEGIN
  SELECT RAISE(ABORT, 'the newest event stays: its number would be given again');
END;
CREATE TRIGGER leasehold_events_of_tasks AFTER INSERT ON schedule_runs
BEGIN
  INSERT INTO leasehold_events (created_at, task_id, status) VALUES (NEW.created_at, NEW.id, NEW.status);
END;
CREATE TRIGGER leasehold_events_of_transitions AFTER INSERT ON status_transitions
WHEN NEW.entity_type = 'schedule_run'
BEGIN
  INSERT INTO leasehold_events (created_at, task_id, transition_id) VALUES (NEW.created_at, NEW.entity_id, NEW.id);
END;
CREATE TRIGGER leasehold_events_keep_transitions AFTER DELETE ON status_transitions
WHEN OLD.entity_type = 'schedule_run'
BEGIN
  INSERT OR IGNORE INTO leasehold_event_transitions
  VALUES (OLD.id, OLD.previous_status, OLD.status, OLD.reason_code, OLD.source, OLD.actor, OLD.created_at);
END;
CREATE TRIGGER leasehold_variables_go AFTER UPDATE OF status ON schedule_runs
WHEN NEW.status IN ('completed', 'failed', 'timed_out', 'skipped', 'cancelled')
BEGIN
  UPDATE leasehold_tasks SET variables = NULL WHERE task_id = NEW.id AND variables IS NOT NULL;
END;
CREATE INDEX leasehold_names ON leasehold_tasks (name, named_at) WHERE name IS NOT NULL;
CREATE INDEX leasehold_settled ON schedule_runs (status, updated_at, id) WHERE status NOT IN ('queued', 'running');
CREATE INDEX leasehold_limits_in_use ON schedule_runs (status, substr(required_capabilities, 1, 600))
  WHERE status = 'running' AND instr(required_capabilities, '"limit:') > 0;
CREATE INDEX leasehold_dependents ON leasehold_dependencies (after_id);
CREATE TRIGGER leasehold_dependents_wake AFTER UPDATE OF status ON schedule_runs
WHEN NEW.status IN ('completed', 'failed', 'timed_out', 'skipped', 'cancelled')
BEGIN
  UPDATE leasehold_dependencies SET ended_as = NEW.status WHERE after_id = NEW.id;
  UPDATE leasehold_tasks SET wake_at = CASE
      WHEN wake_at > 0 AND (NEW.status = 'completed' OR NOT EXISTS (
        SELECT 1 FROM leasehold_dependencies AS d
        WHERE d.task_id = leasehold_tasks.task_id AND d.after_id = NEW.id AND d.must_complete = 1)) THEN wake_at
      ELSE 0 END
  WHERE task_id IN (SELECT d.task_id FROM leasehold_dependencies AS d WHERE d.after_id = NEW.id);
END;
CREATE INDEX leasehold_schedules_due ON leasehold_schedules (next_at) WHERE paused_at IS NULL;
CREATE INDEX leasehold_costs ON leasehold_attempts (ended_at) WHERE output_tokens IS NOT NULL;
CREATE INDEX leasehold_replies_of ON leasehold_replies (conversation);
CREATE INDEX leasehold_attention ON schedule_runs (status, updated_at)
  WHERE status = 'completed' AND substr(status_reason_summary, 1, 17) = 'exit code 0, but ';
CREATE INDEX leasehold_snapshots ON leasehold_tasks (CASE WHEN json_valid(settings) THEN json_extract(settings, '$.snapshot') END)
  WHERE CASE WHEN json_valid(settings) THEN json_extract(settings, '$.snapshot') END IS NOT NULL;
CREATE TRIGGER leasehold_kept_lease
AFTER UPDATE OF lease_expires_at ON schedule_runs
WHEN NEW.status = 'running' AND NEW.lease_expires_at IS NOT NULL AND instr(NEW.status_evidence_refs, '"leasehold_slot"') > 0
BEGIN
  UPDATE schedule_runs SET lease_expires_at = NULL WHERE id = NEW.id;
END;
CREATE INDEX leasehold_lineage_children ON leasehold_lineage (parent_id);
CREATE INDEX leasehold_worktrees_of ON leasehold_worktrees (tree_id);
CREATE INDEX leasehold_outbox_due ON dispatch_outbox (next_attempt_at, id)
  WHERE kind IN ('leasehold.task_ended', 'leasehold.message') AND status NOT IN ('delivered', 'acked', 'dead_letter', 'expired');
CREATE INDEX leasehold_outbox ON dispatch_outbox (created_at, id)
  WHERE kind BETWEEN 'leasehold.message' AND 'leasehold.task_ended';
CREATE TRIGGER leasehold_named_formats AFTER INSERT ON dispatch_outbox
WHEN NEW.kind = 'leasehold.task_ended' AND instr(substr(NEW.deliver_to, 1, instr(NEW.deliver_to, ':')), '+') > 0
BEGIN
  UPDATE dispatch_outbox SET kind = 'leasehold.message' WHERE id = NEW.id;
END;
CREATE INDEX leasehold_batch_names ON leasehold_batches (name, created_at);
CREATE INDEX leasehold_batch_ends ON leasehold_batches (ended_at);
CREATE INDEX leasehold_batch_members ON leasehold_batch_tasks (task_id);
CREATE INDEX leasehold_batch_statuses ON leasehold_batch_tasks (batch_id, status, number);
CREATE TRIGGER leasehold_batch_status AFTER UPDATE OF status ON schedule_runs
WHEN instr(NEW.required_capabilities, '"leasehold:batches"') > 0
BEGIN
  UPDATE leasehold_batch_tasks SET status = NEW.status WHERE task_id = NEW.id;
END;
CREATE INDEX leasehold_closed_limits ON leasehold_limits (closed_until) WHERE closed_until IS NOT NULL;
CREATE INDEX leasehold_bounded_quotas ON leasehold_quotas (name) WHERE coalesce(reserve_percent, spend_usd) IS NOT NULL;
CREATE INDEX leasehold_removed_spending ON leasehold_removed_costs (ended_at) WHERE needs IS NOT NULL;
COMMIT;
