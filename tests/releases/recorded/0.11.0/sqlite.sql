PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE leasehold_migrations (version TEXT NOT NULL PRIMARY KEY, run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP);
INSERT INTO leasehold_migrations VALUES('20261217000001','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261217000002','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261217000003','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261223000004','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261223000005','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261224000006','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261225000007','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261225000008','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261225000009','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261226000010','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261226000011','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261226000012','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261226000013','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261226000014','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261226000015','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261226000016','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261226000017','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261227000018','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261230000019','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261230000020','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261231000021','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20261231000022','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20270101000023','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20270102000024','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20270104000025','2027-01-08 11:52:40');
INSERT INTO leasehold_migrations VALUES('20270105000026','2027-01-08 11:52:40');
CREATE TABLE __diesel_schema_migrations (
       version VARCHAR(50) PRIMARY KEY NOT NULL,
       run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP
);
INSERT INTO __diesel_schema_migrations VALUES('000-leasehold-0.2','2027-01-08 11:52:40');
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
INSERT INTO schedule_runs VALUES('163f2772-5216-4651-b547-f6f57af89936',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo hello"]}','completed',0,NULL,0,1799409161.5971815585,1799409161.622133255,NULL,1799409161.5971815585,1799409161.622133255,'run.completed.ok','task execution completed','[]',11799409161.59718132,'1a970058:e5efc5ca',1799409171.6099355221,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('e50fbcd4-a608-4b9e-901d-a280d201aadb',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1799409161.6147854327,1799409161.6423521041,NULL,1799409161.6147854327,1799409161.6423521041,'run.completed.ok','task execution completed','[]',11799409161.614786147,'1a970058:e5efc5ca',1799409171.6291763781,NULL,1,'["limit:account"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('07f61dd1-bffb-4cc8-ab97-8ffcaca1afb0',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1799409161.6304383278,1799409161.6596689224,NULL,1799409161.6304383278,1799409161.6596689224,'run.completed.ok','task execution completed','[]',11799409161.63043785,'1a970058:e5efc5ca',1799409171.6499502659,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('511d5a9c-44cb-4057-b366-77cd56f3d2a4',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "exit 7"]}','failed',7,NULL,0,1799409161.6560227871,1799409161.6833493709,'exit code 7',1799409161.6560227871,1799409161.6833493709,'run.failed.exit_nonzero','exit code 7','[]',11799409161.656023025,'1a970058:e5efc5ca',1799409171.6665184498,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('d24d2120-bb15-442c-a863-4aaf24d668d4',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1799409161.6731591224,1799409161.6998381614,NULL,1799409161.6731591224,1799409161.6998381614,'run.completed.ok','task execution completed','[]',11799409161.673158645,'1a970058:e5efc5ca',1799409171.6863491535,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('2bc2d046-3c01-4334-86a3-6c0cdc252fbf',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}','failed',-9,NULL,0,1799409161.6916549205,1799409161.7255949974,'exit code -9',1799409161.6916549205,1799409161.7255949974,'run.failed.exit_nonzero','exit code -9','[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]',11799409161.691654205,'1a970058:e5efc5ca',1799409171.7034616469,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "false"]}','failed',1,NULL,0,1799409161.7331621647,1799409161.8553574085,'exit code 1',1799409161.7331621647,1799409161.8553574085,'run.failed.exit_nonzero','exit code 1','[]',11799409161.733161925,'1a970058:e5efc5ca',1799409171.8315222262,NULL,3,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('f9cdf74b-3e31-4e6d-a79c-43c4ac1780df',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "sleep 60"]}','timed_out',NULL,NULL,0,1799409161.76069355,1799409161.8899481296,NULL,1799409161.76069355,1799409161.8899481296,'run.timed_out.deadline','the task took longer than its 0.1 s','[]',11799409161.760692596,'1a970058:e5efc5ca',1799409171.7772710323,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('956baa1e-7b0f-4225-8001-77a701a169f6',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','failed',0,NULL,0,1799409161.7845296859,1799409161.8501524925,replace('exit code 0, but the contract is not met: the check "false" ended with exit code 1\nexit code 1','\n',char(10)),1799409161.7845296859,1799409161.8501524925,'run.failed.contract_unmet','exit code 0, but the contract is not met: the check "false" ended with exit code 1','[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\"false\"", "timeout": 60.0, "end": {"failed": 1}}}}}]',11799409161.784530639,'1a970058:e5efc5ca',1799409171.7971482277,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('9e17ce5a-e776-4ed2-be5d-808a10cd16c3',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','skipped',NULL,NULL,0,1799409161.8163297176,1799409162.8073384761,NULL,1799409161.8163297176,1799409162.8073384761,'run.skipped.expired','expired before it started','[]',11799409161.816329956,NULL,NULL,NULL,0,'["leasehold", "nobody"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('b3c0b4a6-d490-4a5f-8e3d-56bfd5d17c47',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','cancelled',NULL,NULL,0,1799409161.8539040088,1799409164.208261013,NULL,1799409161.8539040088,1799409164.208261013,'run.cancelled.orchestrator','task application cancelled before lease','[]',11799409161.853904724,NULL,NULL,NULL,0,'["leasehold", "nobody"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('25385a39-f2b7-42f8-a152-16a5f42cad0b',NULL,NULL,'{}','workflow','{"steps": [{"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "true"]}}, {"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "false"]}}]}','failed',1,NULL,0,1799409161.8804199695,1799409161.9451668262,'step 2: exit code 1',1799409161.8804199695,1799409161.9451668262,'run.failed.exit_nonzero','step 2: exit code 1','[]',11799409161.880420684,'1a970058:e5efc5ca',1799409171.8977632522,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('4996655c-91ab-48bf-a0ce-73c39708ed6e',NULL,NULL,'{}','claude','{"prompt": "hello"}','completed',0,NULL,0,1799409161.9220976829,1799409162.0450177191,NULL,1799409161.9220976829,1799409162.0450177191,'run.completed.ok','task execution completed','[]',11799409161.92209816,'1a970058:e5efc5ca',1799409171.9420270919,NULL,1,'["leasehold:permitted", "limit:claude", "leasehold:agents", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('11fd0c0b-4b8f-4108-96fa-82de4c5a2be7',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo the >README"]}','completed',0,NULL,0,1799409162.0645041465,1799409162.9715130329,NULL,1799409162.0645041465,1799409162.9715130329,'run.completed.ok','task execution completed','[]',11799409162.064504623,'1a970058:e5efc5ca',1799409172.0722711086,NULL,1,'["leasehold:permitted", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('78b05d68-82ae-45b0-b70a-5c7c4b5a3586',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "touch broken; false"]}','failed',1,NULL,0,1799409162.1682815552,1799409162.3725740909,'exit code 1',1799409162.1682815552,1799409162.9595453738,'run.failed.exit_nonzero','exit code 1','[]',11799409162.168281554,'1a970058:e5efc5ca',1799409172.1908700466,NULL,1,'["leasehold:permitted", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('8a6a63c2-59bd-47d5-8e82-9052679a35d3',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}','completed',0,NULL,0,1799409162.2991235256,1799409162.3954591751,NULL,1799409162.2991235256,1799409162.3954591751,'run.completed.ok','task execution completed','[]',11799409162.299123763,'1a970058:e5efc5ca',1799409172.3566110134,NULL,1,'["leasehold:permitted", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('d17c8f6b-44d7-41dc-96c5-bc39f60943cc',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}','completed',0,NULL,0,1799409162.2991235256,1799409162.3965051174,NULL,1799409162.2991235256,1799409162.3965051174,'run.completed.ok','task execution completed','[]',11799409162.299123763,'1a970058:e5efc5ca',1799409172.3566641807,NULL,1,'["leasehold:permitted", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('f95d0ea6-ff8c-440f-aa9b-6133e7a01b03',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo Home >index"]}','completed',0,NULL,0,1799409162.6367404461,1799409163.4376084804,NULL,1799409162.6367404461,1799409163.4376084804,'run.completed.ok','task execution completed','[{"kind": "leasehold_grounds", "leasehold_grounds": {"tests": {"commit": "87c3a9f301dd3457925f31c358b964ada1018be2", "old_tests": "unchanged", "new_tests": "none", "planted_test": "not_known", "changed_tests": [], "shared_files": [], "old_failure": null, "old_output": [], "is_base_red": false, "uncertainty": null}}}]',11799409162.63673973,'1a970058:e5efc5ca',1799409172.9740297794,NULL,1,'["leasehold:permitted", "leasehold:option:merge", "leasehold:option:prove", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('d395f245-0f25-4b2a-aebd-80249b3d93eb',NULL,NULL,'{}','leasehold:merge','{"task": "f95d0ea6-ff8c-440f-aa9b-6133e7a01b03", "name": "title", "base_branch": "main", "limit": "merge:main:7b123af8", "is_revert": false, "is_restored": false, "accepted": null, "repairs": 0, "obstacle": ""}','completed',0,NULL,0,1799409163.4369144439,1799409163.7463350295,NULL,1799409163.4369144439,1799409163.7463350295,'run.completed.ok','merged into leasehold-merged/main; check passed','[]',11799409162.63673973,'1a970058:e5efc5ca',1799409173.4562532901,NULL,1,'["leasehold:permitted", "limit:merge:main:7b123af8", "leasehold:option:merge", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('e526e1aa-fff6-4d0c-a028-9406923b6579',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}','completed',0,NULL,0,1799409163.986824274,1799409164.0351352691,NULL,1799409163.986824274,1799409164.0351352691,'run.completed.ok','task execution completed','[]',11799409163.986824035,'1a970058:e5efc5ca',1799409174.0003738403,NULL,1,'["leasehold:permitted", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('f2c50e1b-1a62-4ac9-b85e-d254bcdac045',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}','failed',-9,'2bc2d046-3c01-4334-86a3-6c0cdc252fbf',1,1799409166.0018103122,1799409166.0541591645,'exit code -9',1799409166.0018103122,1799409166.0541591645,'run.failed.exit_nonzero','exit code -9','[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]',11799409166.001810073,'1a970058:e5efc5ca',1799409176.0223271846,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('f262f7d4-eb5b-419b-b84c-24232638c003',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "false"]}','retry_wait',NULL,NULL,0,1799409166.2171857356,NULL,NULL,1799409166.2171857356,1799409166.2483355999,'run.retry_wait.backoff','failure 1 of 2 (exit code 1): next attempt in 24156736.5 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]',11799409166.217185974,NULL,NULL,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('6e294d6c-5899-4c57-914b-6b1ed115a8df',NULL,NULL,'{}','claude','{"prompt": "1. [ ] Add a menu"}','queued',NULL,NULL,0,1799409166.3897621631,NULL,NULL,1799409166.3897621631,NULL,NULL,NULL,NULL,11799409166.389762878,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:claude", "nobody", "leasehold:agents", "leasehold:batches", "leasehold:option:merge", "leasehold:option:squash", "leasehold:option:stack", "leasehold:option:stop_unchanged", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('c5d81dd0-156d-4ff3-96e9-f59ac9c9d143',NULL,NULL,'{}','claude','{"prompt": "2. [ ] Style it"}','queued',NULL,NULL,0,1799409166.3897621631,NULL,NULL,1799409166.3897621631,NULL,NULL,NULL,NULL,11799409166.389762878,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:claude", "nobody", "leasehold:agents", "leasehold:batches", "leasehold:option:merge", "leasehold:option:squash", "leasehold:option:stack", "leasehold:option:stop_unchanged", "leasehold:env", "leasehold:worktrees", "leasehold:behind"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('d49d9ed1-728e-4150-8e4e-c14f2e3e9b9a',NULL,NULL,'{}','claude','{"prompt": "3. [ ] Drop it"}','cancelled',NULL,NULL,0,1799409166.3897621631,1799409166.6848282814,NULL,1799409166.3897621631,1799409166.6848282814,'run.cancelled.orchestrator','withdrawn, since it was ticked in its list','[]',11799409166.389762878,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:claude", "nobody", "leasehold:agents", "leasehold:batches", "leasehold:option:merge", "leasehold:option:squash", "leasehold:option:stack", "leasehold:option:stop_unchanged", "leasehold:env", "leasehold:worktrees", "leasehold:behind"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('a0fb327c-2458-4749-815d-d36254aa646d',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$FIXTURE_ENDS\" ] || { echo >started; sleep 60; }"]}','running',NULL,NULL,0,1799409166.8631350994,NULL,NULL,1799409166.8631350994,1799409166.8814966678,'run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]',11799409166.863134383,'1a970058:e5efc5ca',1799409176.8814976214,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('43478c19-0e4d-4b1e-9662-684b89edf2af',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','waiting_dependency',NULL,NULL,0,1799409166.9549517631,NULL,NULL,1799409166.9549517631,1799409166.9549517631,'run.waiting_dependency.not_before','waiting for its start time','[]',11799409166.95495224,NULL,NULL,NULL,0,'["leasehold", "leasehold:paused"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('4492884e-2d80-4a42-9283-decfdaa1a1a8',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','queued',NULL,NULL,0,1799409166.9826917647,NULL,NULL,1799409166.9826917647,NULL,NULL,NULL,NULL,11799409166.982692718,NULL,NULL,'host-a:gpu-exclusive',0,'["leasehold", "gpu-exclusive"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('3dcb05b6-a035-491e-b0f8-d6c3ba296754',NULL,NULL,'{}','agent','{"action_prompt": "tidy up"}','queued',NULL,NULL,0,1799409167.0031023025,NULL,NULL,1799409167.0031023025,NULL,NULL,NULL,NULL,1799409167.0031023025,NULL,NULL,NULL,0,'[]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('d996de8b-4366-426f-aaef-61dc778394ba',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$COLOUR\" = blue ]"]}','queued',NULL,NULL,0,1799409167.0253345966,NULL,NULL,1799409167.0253345966,NULL,NULL,NULL,NULL,11799409167.025335311,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('bacec99c-86a1-4269-a0cd-53f06db1f2fc',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','waiting_dependency',NULL,NULL,0,1799409167.0430755614,NULL,NULL,1799409167.0430755614,1799409167.0430755614,'run.waiting_dependency.tasks','waiting for its dependencies','[]',11799409167.043075561,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('e5232ab4-34ef-4629-bc9a-3ebb1c2fade8',NULL,NULL,'{}','leasehold:merge','{"task": "11fd0c0b-4b8f-4108-96fa-82de4c5a2be7", "name": "typo", "base_branch": "main", "limit": "merge:main:78270807", "is_revert": false, "is_restored": false, "accepted": "", "repairs": 0, "obstacle": ""}','queued',NULL,NULL,0,1799409167.302986145,NULL,NULL,1799409167.302986145,NULL,NULL,NULL,NULL,11799409167.302986144,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:merge:main:78270807", "leasehold:option:merge", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('bcb58fbe-70b3-4288-a2f5-670911a94a5f',NULL,NULL,'{}','claude','{"prompt": "once more"}','queued',NULL,NULL,0,1799409167.4318342208,NULL,NULL,1799409167.4318342208,NULL,NULL,NULL,NULL,11799409167.431835174,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:claude", "leasehold:agents", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('87fbe44e-d08a-4b87-9242-dfb42e16dc28',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}','queued',NULL,NULL,0,1799409167.4985616207,NULL,NULL,1799409167.4985616207,NULL,NULL,NULL,NULL,11799409167.498561859,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:batch:pending:d9d48033", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('8a196109-c99c-41be-8d13-63f416daa3cd',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}','queued',NULL,NULL,0,1799409167.4985616207,NULL,NULL,1799409167.4985616207,NULL,NULL,NULL,NULL,11799409167.498561859,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:batch:pending:d9d48033", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('b0dbf54e-5c7a-400c-a0a2-d8c00faa68fc',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$SHAPE\" = round ]"]}','queued',NULL,NULL,0,1799409167.5964097976,NULL,NULL,1799409167.5964097976,NULL,NULL,NULL,NULL,11799409167.596408843,NULL,NULL,NULL,0,'["leasehold:permitted", "leasehold:env"]','host',NULL,NULL);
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
INSERT INTO status_transitions VALUES('01a2f524d345726da7b6ec73d80cabf6','schedule_run','d5c6676a-3a49-48ea-b0d8-3de396119b45','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409161.0298748016,'{}');
INSERT INTO status_transitions VALUES('01a2f524d35a73e1832c2b10b3923a77','schedule_run','d5c6676a-3a49-48ea-b0d8-3de396119b45','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799409161.050202608,'{}');
INSERT INTO status_transitions VALUES('01a2f524d42675e7a2c5c3bcb9d859fa','schedule_run','214fc739-3790-4834-b1da-1f32bba1ae28','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409161.2545559406,'{}');
INSERT INTO status_transitions VALUES('01a2f524d44f707e91c4a5a2f704b007','schedule_run','214fc739-3790-4834-b1da-1f32bba1ae28','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799409161.2950754164,'{}');
INSERT INTO status_transitions VALUES('01a2f524d5897079a2e2e96a268c1d7c','schedule_run','163f2772-5216-4651-b547-f6f57af89936','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409161.6099350452,'{}');
INSERT INTO status_transitions VALUES('01a2f524d59677078740a1160466aec9','schedule_run','163f2772-5216-4651-b547-f6f57af89936','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799409161.622133255,'{}');
INSERT INTO status_transitions VALUES('01a2f524d59d7281a12349b10b2661c6','schedule_run','e50fbcd4-a608-4b9e-901d-a280d201aadb','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409161.6291751861,'{}');
INSERT INTO status_transitions VALUES('01a2f524d5aa7476a2e80aa0c6bb6f74','schedule_run','e50fbcd4-a608-4b9e-901d-a280d201aadb','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799409161.6423521041,'{}');
INSERT INTO status_transitions VALUES('01a2f524d5b170909fe3012e7a9fe1c3','schedule_run','07f61dd1-bffb-4cc8-ab97-8ffcaca1afb0','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409161.6499495506,'{}');
INSERT INTO status_transitions VALUES('01a2f524d5bb74a88a8bfb62306789c0','schedule_run','07f61dd1-bffb-4cc8-ab97-8ffcaca1afb0','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799409161.6596689224,'{}');
INSERT INTO status_transitions VALUES('01a2f524d5c276a7b4c4994c0e4e5c50','schedule_run','511d5a9c-44cb-4057-b366-77cd56f3d2a4','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409161.6665174961,'{}');
INSERT INTO status_transitions VALUES('01a2f524d5d37279ada34234605bf30d','schedule_run','511d5a9c-44cb-4057-b366-77cd56f3d2a4','running','failed','run.failed.exit_nonzero','exit code 7','[]','system','task_worker',1799409161.6833493709,'{}');
INSERT INTO status_transitions VALUES('01a2f524d5d6720185e5bf1f347e0f9f','schedule_run','d24d2120-bb15-442c-a863-4aaf24d668d4','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409161.6863486767,'{}');
INSERT INTO status_transitions VALUES('01a2f524d5e37614871ac76ba252a6d3','schedule_run','d24d2120-bb15-442c-a863-4aaf24d668d4','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799409161.6998381614,'{}');
INSERT INTO status_transitions VALUES('01a2f524d5e77695a6c80354698807a9','schedule_run','2bc2d046-3c01-4334-86a3-6c0cdc252fbf','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409161.7034609318,'{}');
INSERT INTO status_transitions VALUES('01a2f524d5fa755eaa19a74ac31500b1','dispatch','01a2f524d5d37279ada34234605bf30d','pending','delivering','dispatch.delivering.attempt','attempt 1 of 12 by 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409161.7222776413,'{}');
INSERT INTO status_transitions VALUES('01a2f524d5fa755eaa19a74b7e31e45f','dispatch','01a2f524d5e37614871ac76ba252a6d3','pending','delivering','dispatch.delivering.attempt','attempt 1 of 1 by 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409161.7223303317,'{}');
INSERT INTO status_transitions VALUES('01a2f524d5fd7689bc5b6a5fb1e09bff','schedule_run','2bc2d046-3c01-4334-86a3-6c0cdc252fbf','running','failed','run.failed.exit_nonzero','exit code -9','[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]','system','task_worker',1799409161.7255949974,'{}');
INSERT INTO status_transitions VALUES('01a2f524d6017025ace584528d223427','dispatch','01a2f524d5e37614871ac76ba252a6d3','delivering','dead_letter','dispatch.dead_letter.max_attempts','exit code 1','[]','system','1a970058:e5efc5ca',1799409161.7290027141,'{}');
INSERT INTO status_transitions VALUES('01a2f524d60570eda2b3bf77579a3119','dispatch','01a2f524d5d37279ada34234605bf30d','delivering','delivered','dispatch.delivered.transport_ok','the receiver accepted it','[]','system','1a970058:e5efc5ca',1799409161.733567953,'{}');
INSERT INTO status_transitions VALUES('01a2f524d610728cba3936efe11d7927','schedule_run','e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409161.7443892955,'{}');
INSERT INTO status_transitions VALUES('01a2f524d61e77f98ceb0518af124cb8','schedule_run','e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946','running','retry_wait','run.retry_wait.backoff','failure 1 of 3 (exit code 1): next attempt in 0.0 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]','system','task_worker',1799409161.7589020728,'{}');
INSERT INTO status_transitions VALUES('01a2f524d62b74c2a6f059034ca345ff','schedule_run','e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946','retry_wait','queued','run.queued.retry_due','backoff elapsed','[]','system','task_worker',1799409161.7715439797,'{}');
INSERT INTO status_transitions VALUES('01a2f524d63176cc8d9f4ad2fec586bd','schedule_run','e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409161.7772021293,'{}');
INSERT INTO status_transitions VALUES('01a2f524d63176cc8d9f4ad306a3655a','schedule_run','f9cdf74b-3e31-4e6d-a79c-43c4ac1780df','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409161.7772707938,'{}');
INSERT INTO status_transitions VALUES('01a2f524d64577599b51611f63ff32ad','schedule_run','956baa1e-7b0f-4225-8001-77a701a169f6','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409161.7971467971,'{}');
INSERT INTO status_transitions VALUES('01a2f524d64775d2bb95b7bcaec41f2d','schedule_run','e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946','running','retry_wait','run.retry_wait.backoff','failure 2 of 3 (exit code 1): next attempt in 0.0 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]','system','task_worker',1799409161.799617052,'{}');
INSERT INTO status_transitions VALUES('01a2f524d657762984c0c1644456722e','schedule_run','e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946','retry_wait','queued','run.queued.retry_due','backoff elapsed','[]','system','task_worker',1799409161.8156945705,'{}');
INSERT INTO status_transitions VALUES('01a2f524d6677527b4a3c84258c743b5','schedule_run','e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409161.8315207958,'{}');
INSERT INTO status_transitions VALUES('01a2f524d67a758e8f84c1ca62aca262','schedule_run','956baa1e-7b0f-4225-8001-77a701a169f6','running','failed','run.failed.contract_unmet','exit code 0, but the contract is not met: the check "false" ended with exit code 1','[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\"false\"", "timeout": 60.0, "end": {"failed": 1}}}}}]','system','task_worker',1799409161.8501524925,'{}');
INSERT INTO status_transitions VALUES('01a2f524d67f735899c495237b28acfb','schedule_run','e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946','running','failed','run.failed.exit_nonzero','exit code 1','[]','system','task_worker',1799409161.8553574085,'{}');
INSERT INTO status_transitions VALUES('01a2f524d6a173078d885a88c958fb22','schedule_run','f9cdf74b-3e31-4e6d-a79c-43c4ac1780df','running','timed_out','run.timed_out.deadline','the task took longer than its 0.1 s','[]','system','task_worker',1799409161.8899481296,'{}');
INSERT INTO status_transitions VALUES('01a2f524d6a976b9a97f9fd6aa2a407a','schedule_run','25385a39-f2b7-42f8-a152-16a5f42cad0b','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409161.897762537,'{}');
INSERT INTO status_transitions VALUES('01a2f524d6d6772b8bb0cd19ca4fff11','schedule_run','4996655c-91ab-48bf-a0ce-73c39708ed6e','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409161.9420261383,'{}');
INSERT INTO status_transitions VALUES('01a2f524d6d9748486fa10a04b59c905','schedule_run','25385a39-f2b7-42f8-a152-16a5f42cad0b','running','failed','run.failed.exit_nonzero','step 2: exit code 1','[]','system','task_worker',1799409161.9451668262,'{}');
INSERT INTO status_transitions VALUES('01a2f524d73d75e3b6aff5977683811e','schedule_run','4996655c-91ab-48bf-a0ce-73c39708ed6e','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799409162.0450177191,'{}');
INSERT INTO status_transitions VALUES('01a2f524d7587405bc750e6f47b77b68','schedule_run','11fd0c0b-4b8f-4108-96fa-82de4c5a2be7','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409162.072270155,'{}');
INSERT INTO status_transitions VALUES('01a2f524d7ce76eb8404882fd6383992','schedule_run','78b05d68-82ae-45b0-b70a-5c7c4b5a3586','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409162.1908688545,'{}');
INSERT INTO status_transitions VALUES('01a2f524d8747191a67fce1eb44ac386','schedule_run','8a6a63c2-59bd-47d5-8e82-9052679a35d3','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409162.356609106,'{}');
INSERT INTO status_transitions VALUES('01a2f524d8747191a67fce1fdda70910','schedule_run','d17c8f6b-44d7-41dc-96c5-bc39f60943cc','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409162.3566639423,'{}');
INSERT INTO status_transitions VALUES('01a2f524d89b77e59ff940349798a83b','schedule_run','8a6a63c2-59bd-47d5-8e82-9052679a35d3','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799409162.3954591751,'{}');
INSERT INTO status_transitions VALUES('01a2f524d89c730982ebd2c0650508b4','schedule_run','d17c8f6b-44d7-41dc-96c5-bc39f60943cc','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799409162.3965051174,'{}');
INSERT INTO status_transitions VALUES('01a2f524da37724aa63dbd710529b8d9','schedule_run','9e17ce5a-e776-4ed2-be5d-808a10cd16c3','queued','skipped','run.skipped.expired','expired before it started','[]','system','task_worker',1799409162.8073384761,'{}');
INSERT INTO status_transitions VALUES('01a2f524dacf7643a6b4df7f5a5cb509','schedule_run','78b05d68-82ae-45b0-b70a-5c7c4b5a3586','running','failed','run.failed.exit_nonzero','exit code 1','[]','system','task_worker',1799409162.9595453738,'{}');
INSERT INTO status_transitions VALUES('01a2f524dadb70a8bf6f67b6c8ec943c','schedule_run','11fd0c0b-4b8f-4108-96fa-82de4c5a2be7','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799409162.9715130329,'{}');
INSERT INTO status_transitions VALUES('01a2f524dade75e8bbe5bb1cf257341c','schedule_run','f95d0ea6-ff8c-440f-aa9b-6133e7a01b03','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409162.9740281105,'{}');
INSERT INTO status_transitions VALUES('01a2f524dcad752792f8659d2209d089','schedule_run','f95d0ea6-ff8c-440f-aa9b-6133e7a01b03','running','completed','run.completed.ok','task execution completed','[{"kind": "leasehold_grounds", "leasehold_grounds": {"tests": {"commit": "87c3a9f301dd3457925f31c358b964ada1018be2", "old_tests": "unchanged", "new_tests": "none", "planted_test": "not_known", "changed_tests": [], "shared_files": [], "old_failure": null, "old_output": [], "is_base_red": false, "uncertainty": null}}}]','system','task_worker',1799409163.4376084804,'{}');
INSERT INTO status_transitions VALUES('01a2f524dcc0777587318a249969710a','schedule_run','d395f245-0f25-4b2a-aebd-80249b3d93eb','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409163.4562523364,'{}');
INSERT INTO status_transitions VALUES('01a2f524dde273ea80470461b73fd6cd','schedule_run','d395f245-0f25-4b2a-aebd-80249b3d93eb','running','completed','run.completed.ok','merged into leasehold-merged/main; check passed','[]','system','task_worker',1799409163.7463350295,'{}');
INSERT INTO status_transitions VALUES('01a2f524dee07606b239f311caa2d633','schedule_run','e526e1aa-fff6-4d0c-a028-9406923b6579','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409164.000373125,'{}');
INSERT INTO status_transitions VALUES('01a2f524df0377fcb8ad087153aa75f4','schedule_run','e526e1aa-fff6-4d0c-a028-9406923b6579','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799409164.0351352691,'{}');
INSERT INTO status_transitions VALUES('01a2f524dfb076a68522162f806fe986','schedule_run','b3c0b4a6-d490-4a5f-8e3d-56bfd5d17c47','queued','cancelled','run.cancelled.orchestrator','task application cancelled before lease','[]','operator','user-a@host-a',1799409164.208261013,'{}');
INSERT INTO status_transitions VALUES('01a2f524e6c6706d95be16676ed8d8ef','schedule_run','f2c50e1b-1a62-4ac9-b85e-d254bcdac045','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409166.0223255156,'{}');
INSERT INTO status_transitions VALUES('01a2f524e6e672c68809aea0e3d70a55','schedule_run','f2c50e1b-1a62-4ac9-b85e-d254bcdac045','running','failed','run.failed.exit_nonzero','exit code -9','[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]','system','task_worker',1799409166.0541591645,'{}');
INSERT INTO status_transitions VALUES('01a2f524e79777ceaca56f6d8bb16d85','schedule_run','f262f7d4-eb5b-419b-b84c-24232638c003','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409166.2318532466,'{}');
INSERT INTO status_transitions VALUES('01a2f524e7a8764a8864b96aee95c5f1','schedule_run','f262f7d4-eb5b-419b-b84c-24232638c003','running','retry_wait','run.retry_wait.backoff','failure 1 of 2 (exit code 1): next attempt in 24156736.5 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]','system','task_worker',1799409166.2483355999,'{}');
INSERT INTO status_transitions VALUES('01a2f524e95c755cad823b9950c2e372','schedule_run','d49d9ed1-728e-4150-8e4e-c14f2e3e9b9a','queued','cancelled','run.cancelled.orchestrator','withdrawn, since it was ticked in its list','[]','operator','user-a@host-a',1799409166.6848282814,'{}');
INSERT INTO status_transitions VALUES('01a2f524ea2174f0a2ffde0a2c716201','schedule_run','a0fb327c-2458-4749-815d-d36254aa646d','queued','running','run.started.ok','claimed by host worker 1a970058:e5efc5ca','[]','system','1a970058:e5efc5ca',1799409166.8814966678,'{}');
INSERT INTO status_transitions VALUES('01a2f524ea6b7255a17d22fde3d49a61','schedule_run','43478c19-0e4d-4b1e-9662-684b89edf2af','queued','waiting_dependency','run.waiting_dependency.not_before','waiting for its start time','[]','operator','user-a@host-a',1799409166.9549517631,'{}');
INSERT INTO status_transitions VALUES('01a2f524eac37770bb2d83d475b47829','schedule_run','bacec99c-86a1-4269-a0cd-53f06db1f2fc','queued','waiting_dependency','run.waiting_dependency.tasks','waiting for its dependencies','[]','operator','user-a@host-a',1799409167.0430755614,'{}');
CREATE TABLE workers (
  worker_id               TEXT NOT NULL PRIMARY KEY,
  advertised_capabilities JSON NOT NULL DEFAULT '[]',
  execution_targets       JSON NOT NULL DEFAULT '[]',
  last_heartbeat_at       REAL NOT NULL,
  leased_run_id           TEXT REFERENCES schedule_runs(id)
);
INSERT INTO workers VALUES('1a970058:e5efc5ca','["leasehold", "leasehold:formats", "leasehold:batches", "leasehold:billed", "leasehold:check-only", "leasehold:rejected", "leasehold:option:base_tip", "leasehold:option:check_env", "leasehold:option:check_paths", "leasehold:option:cpus", "leasehold:option:has_max_failures", "leasehold:option:isolate", "leasehold:option:li_branch", "leasehold:option:mem", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:metric", "leasehold:option:min_isolation", "leasehold:option:network", "leasehold:option:new_session", "leasehold:option:no_prepare", "leasehold:option:on_host", "leasehold:option:output_file", "leasehold:option:parallel_checks", "leasehold:option:prove", "leasehold:option:repair", "leasehold:option:resumes", "leasehold:option:source", "leasehold:option:squash", "leasehold:option:stack", "leasehold:option:stagger", "leasehold:option:stop_unchanged", "leasehold:option:trust_values", "leasehold:option:update_base", "leasehold:option:use_reserve", "leasehold:option:isolate=strict", "leasehold:on:host-a", "leasehold:capacity:cpus:2", "leasehold:capacity:mem:24101", "leasehold:enforces-mem", "leasehold:permitted", "leasehold:env", "leasehold:agents", "leasehold:worktrees", "leasehold:quotas", "leasehold:extends", "leasehold:studio:1a970058"]','["host"]',1799409161.0136990547,NULL);
CREATE TABLE schema_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO schema_meta VALUES('version','4');
INSERT INTO schema_meta VALUES('lineage','lionagi');
INSERT INTO schema_meta VALUES('created_at','1799409160');
CREATE TABLE leasehold_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO leasehold_meta VALUES('store_id','5b7a57987eae13c270170c8d47b647fc');
INSERT INTO leasehold_meta VALUES('created_at','1799409160');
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
INSERT INTO leasehold_tasks VALUES('163f2772-5216-4651-b547-f6f57af89936','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('e50fbcd4-a608-4b9e-901d-a280d201aadb','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'build',1799409161.6147854327,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('07f61dd1-bffb-4cc8-ab97-8ffcaca1afb0','{"env": {"COLOUR": "***07f61dd1-bffb-4cc8-ab97-8ffcaca1afb0:6cb3483f"}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('511d5a9c-44cb-4057-b366-77cd56f3d2a4','{"notify": {"to": "command:tell", "attempts": 12}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('d24d2120-bb15-442c-a863-4aaf24d668d4','{"notify": {"to": "command:false", "attempts": 1}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('2bc2d046-3c01-4334-86a3-6c0cdc252fbf','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946','{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0}}',NULL,NULL,NULL,NULL,NULL,0,3,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('f9cdf74b-3e31-4e6d-a79c-43c4ac1780df','{"timeout": 0.1}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('956baa1e-7b0f-4225-8001-77a701a169f6','{"contract": {"check": {"argv": ["false"], "timeout": 60.0}}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('9e17ce5a-e776-4ed2-be5d-808a10cd16c3','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,1799409162.8020915984,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('b3c0b4a6-d490-4a5f-8e3d-56bfd5d17c47','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('25385a39-f2b7-42f8-a152-16a5f42cad0b','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('4996655c-91ab-48bf-a0ce-73c39708ed6e','{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit"}, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524d6bd73bd8f1fb2b6d28adfd1"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('11fd0c0b-4b8f-4108-96fa-82de4c5a2be7','{"cwd": "/fixture/shop", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "4eec32766474120772f4acba92f512a5777ce6bd", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524d73172f5a278c4e0c738197c"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'typo',1799409162.0645041465,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('78b05d68-82ae-45b0-b70a-5c7c4b5a3586','{"cwd": "/fixture/shop", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "4eec32766474120772f4acba92f512a5777ce6bd", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524d79e7325993e186482dd9818"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,'boot-a:fe00:10052129',1799412762.397772789,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('8a6a63c2-59bd-47d5-8e82-9052679a35d3','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524d8327640a59d4856654b104c", "batch": "8a8d940b-9b55-4781-bd37-7d2bf1b47773", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'sweep.1',1799409162.2991235256,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('d17c8f6b-44d7-41dc-96c5-bc39f60943cc','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524d8327640a59d4856654b104c", "batch": "8a8d940b-9b55-4781-bd37-7d2bf1b47773", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'sweep.2',1799409162.2991235256,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('f95d0ea6-ff8c-440f-aa9b-6133e7a01b03','{"cwd": "/fixture/site", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "5d1ffba742ba0a658ad93bafe4aee4b198e964e3", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524d92f7353ab76af5bd36d4c28", "merge": true, "prove": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'title',1799409162.6367404461,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('d395f245-0f25-4b2a-aebd-80249b3d93eb','{"cwd": "/fixture/site", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "5d1ffba742ba0a658ad93bafe4aee4b198e964e3", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524d92f7353ab76af5bd36d4c28", "merge": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'merge:title',1799409163.4369144439,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('e526e1aa-fff6-4d0c-a028-9406923b6579','{"cwd": "/fixture/site", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524deb57766a98e3528c4a790e4", "batch": "8d1ba1f3-ccc9-4f5b-9bbf-46f31686bbf4", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'grown.2',1799409163.986824274,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('f2c50e1b-1a62-4ac9-b85e-d254bcdac045','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('f262f7d4-eb5b-419b-b84c-24232638c003','{"retry": {"max_failures": 2, "base": 25920000.0, "cap": 25920000.0}}',NULL,NULL,NULL,NULL,NULL,0,1,1823565902.7280716895,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('6e294d6c-5899-4c57-914b-6b1ed115a8df','{"cwd": "/fixture/site", "idle_timeout": 5400.0, "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "5d1ffba742ba0a658ad93bafe4aee4b198e964e3", "name": "main", "has_uncommitted": true}}, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524e82f72b7807c0e214adf29ee", "batch": "e3e33510-ddf4-4142-b872-7dd3de83c1f6", "merge": true, "squash": true, "stack": true, "stop_unchanged": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'todo.1',1799409166.3897621631,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('c5d81dd0-156d-4ff3-96e9-f59ac9c9d143','{"cwd": "/fixture/site", "idle_timeout": 5400.0, "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "5d1ffba742ba0a658ad93bafe4aee4b198e964e3", "name": "main", "has_uncommitted": true}}, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524e82f72b7807c0e214adf29ee", "batch": "e3e33510-ddf4-4142-b872-7dd3de83c1f6", "merge": true, "squash": true, "stack": true, "stop_unchanged": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'todo.2',1799409166.3897621631,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('d49d9ed1-728e-4150-8e4e-c14f2e3e9b9a','{"cwd": "/fixture/site", "idle_timeout": 5400.0, "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "5d1ffba742ba0a658ad93bafe4aee4b198e964e3", "name": "main", "has_uncommitted": true}}, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524e82f72b7807c0e214adf29ee", "batch": "e3e33510-ddf4-4142-b872-7dd3de83c1f6", "merge": true, "squash": true, "stack": true, "stop_unchanged": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'todo.3',1799409166.3897621631,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('a0fb327c-2458-4749-815d-d36254aa646d','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('43478c19-0e4d-4b1e-9662-684b89edf2af','{}',NULL,NULL,NULL,NULL,NULL,0,0,2663322766.9456243514,NULL,NULL,NULL,NULL,NULL,2663322766.9456243514,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('4492884e-2d80-4a42-9283-decfdaa1a1a8','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('3dcb05b6-a035-491e-b0f8-d6c3ba296754','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('d996de8b-4366-426f-aaef-61dc778394ba','{"env": {"COLOUR": "***d996de8b-4366-426f-aaef-61dc778394ba:064554d3"}, "timeout": 3600.0}','{"COLOUR": "blue"}',NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('bacec99c-86a1-4269-a0cd-53f06db1f2fc','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('e5232ab4-34ef-4629-bc9a-3ebb1c2fade8','{"cwd": "/fixture/shop", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "4eec32766474120772f4acba92f512a5777ce6bd", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524ebc5767ab92ad420a9f546f1", "merge": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'merge:typo',1799409167.302986145,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('bcb58fbe-70b3-4288-a2f5-670911a94a5f','{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit", "reply_to": "4996655c-91ab-48bf-a0ce-73c39708ed6e"}, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524ec4673a0a9f68694b2b2f477"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'again',1799409167.4318342208,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('87fbe44e-d08a-4b87-9242-dfb42e16dc28','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524ec8872edb0ab4a29c088b878", "batch": "d9d48033-cb58-432b-a389-7c7454307a70", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'pending.1',1799409167.4985616207,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('8a196109-c99c-41be-8d13-63f416daa3cd','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524ec8872edb0ab4a29c088b878", "batch": "d9d48033-cb58-432b-a389-7c7454307a70", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'pending.2',1799409167.4985616207,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('b0dbf54e-5c7a-400c-a0a2-d8c00faa68fc','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524eceb76bebea306f3e87477e3"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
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
INSERT INTO leasehold_steps VALUES('956baa1e-7b0f-4225-8001-77a701a169f6',1001,NULL,'check',1,1799409161.8270020484,1799409161.8270020484,1,'the check "false" ended with exit code 1');
INSERT INTO leasehold_steps VALUES('25385a39-f2b7-42f8-a152-16a5f42cad0b',1,NULL,'command',1,1799409161.9165675639,1799409161.9255592822,0,NULL);
INSERT INTO leasehold_steps VALUES('25385a39-f2b7-42f8-a152-16a5f42cad0b',2,NULL,'command',1,1799409161.9255962372,1799409161.9350628852,1,NULL);
CREATE TABLE leasehold_keys (
  "key"        TEXT NOT NULL PRIMARY KEY,
  payload_hash TEXT NOT NULL,
  task_id      TEXT NOT NULL,
  created_at   REAL NOT NULL
);
INSERT INTO leasehold_keys VALUES('gone:1','1d36b34a046fa389714a23006eb24618998ee91d857642d995a1d771445919ec','d5c6676a-3a49-48ea-b0d8-3de396119b45',1799409160.9622850418);
INSERT INTO leasehold_keys VALUES('nightly:1','522bc436ddaf7d56839b145a7355c5ac8d4b2dbaf69b73211d3579d20b016153','163f2772-5216-4651-b547-f6f57af89936',1799409161.5971815585);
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
INSERT INTO leasehold_pauses VALUES('kind','agent',1799409161.503844738,'operator','user-a@host-a',NULL);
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
, concurrency INTEGER, wanted_concurrency INTEGER, host TEXT, version TEXT, committed_at BIGINT, gpus TEXT, repositories TEXT, obstacles TEXT);
INSERT INTO leasehold_workers VALUES('1a970058:e5efc5ca','["claude", "codex", "command", "gemini", "workflow"]','["claude", "false", "sh", "sleep", "tell", "true"]',10.0,'boot-a:fe00:10052129',NULL,NULL,4,NULL,'host-a','0.11.0',NULL,NULL,'["/fixture/site.git"]','[]');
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
INSERT INTO dispatch_outbox VALUES('01a2f524d5d37279ada34234605bf30d','leasehold.task_ended','command:tell','{"type": "leasehold.task_ended", "event": "01a2f524d5d37279ada34234605bf30d", "timestamp": "2027-01-08T11:52:41.683Z", "data": {"task_id": "511d5a9c-44cb-4057-b366-77cd56f3d2a4", "kind": "command", "status": "failed", "reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "created_at": 1799409161.6560228, "ended_at": 1799409161.6833494, "run_id": "511d5a9c-44cb-4057-b366-77cd56f3d2a4", "name": null, "needs_attention": true, "branch": null, "diffstat": null, "work": {"state": "needs_you", "reason": "failed"}}, "title": "Task 511d5a9c failed", "text": "Task 511d5a9c failed after 16 ms: exit code 7."}','leasehold.task_ended:511d5a9c-44cb-4057-b366-77cd56f3d2a4','delivered',1,12,11799409176.722278594,0,NULL,NULL,'511d5a9c-44cb-4057-b366-77cd56f3d2a4',NULL,1799409161.6833493709,NULL,1799409161.733567953);
INSERT INTO dispatch_outbox VALUES('01a2f524d5e37614871ac76ba252a6d3','leasehold.task_ended','command:false','{"type": "leasehold.task_ended", "event": "01a2f524d5e37614871ac76ba252a6d3", "timestamp": "2027-01-08T11:52:41.699Z", "data": {"task_id": "d24d2120-bb15-442c-a863-4aaf24d668d4", "kind": "command", "status": "completed", "reason_code": "run.completed.ok", "exit_code": 0, "attempts": 1, "created_at": 1799409161.6731591, "ended_at": 1799409161.6998382, "run_id": "d24d2120-bb15-442c-a863-4aaf24d668d4", "name": null, "needs_attention": false, "branch": null, "diffstat": null, "work": {"state": "done", "reason": "completed"}}, "title": "Task d24d2120 completed", "text": "Task d24d2120 completed in 13 ms."}','leasehold.task_ended:d24d2120-bb15-442c-a863-4aaf24d668d4','dead_letter',1,1,11799409176.722330093,0,NULL,NULL,'d24d2120-bb15-442c-a863-4aaf24d668d4','exit code 1',1799409161.6998381614,NULL,1799409161.7290027141);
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
INSERT INTO leasehold_events VALUES(1,0,1799409160.9622850418,'d5c6676a-3a49-48ea-b0d8-3de396119b45','queued',NULL);
INSERT INTO leasehold_events VALUES(2,0,1799409161.0298748016,'d5c6676a-3a49-48ea-b0d8-3de396119b45',NULL,'01a2f524d345726da7b6ec73d80cabf6');
INSERT INTO leasehold_events VALUES(3,0,1799409161.050202608,'d5c6676a-3a49-48ea-b0d8-3de396119b45',NULL,'01a2f524d35a73e1832c2b10b3923a77');
INSERT INTO leasehold_events VALUES(4,0,1799409161.2406256198,'214fc739-3790-4834-b1da-1f32bba1ae28','queued',NULL);
INSERT INTO leasehold_events VALUES(5,0,1799409161.2545559406,'214fc739-3790-4834-b1da-1f32bba1ae28',NULL,'01a2f524d42675e7a2c5c3bcb9d859fa');
INSERT INTO leasehold_events VALUES(6,0,1799409161.2950754164,'214fc739-3790-4834-b1da-1f32bba1ae28',NULL,'01a2f524d44f707e91c4a5a2f704b007');
INSERT INTO leasehold_events VALUES(7,0,1799409161.5971815585,'163f2772-5216-4651-b547-f6f57af89936','queued',NULL);
INSERT INTO leasehold_events VALUES(8,0,1799409161.6099350452,'163f2772-5216-4651-b547-f6f57af89936',NULL,'01a2f524d5897079a2e2e96a268c1d7c');
INSERT INTO leasehold_events VALUES(9,0,1799409161.6147854327,'e50fbcd4-a608-4b9e-901d-a280d201aadb','queued',NULL);
INSERT INTO leasehold_events VALUES(10,0,1799409161.622133255,'163f2772-5216-4651-b547-f6f57af89936',NULL,'01a2f524d59677078740a1160466aec9');
INSERT INTO leasehold_events VALUES(11,0,1799409161.6291751861,'e50fbcd4-a608-4b9e-901d-a280d201aadb',NULL,'01a2f524d59d7281a12349b10b2661c6');
INSERT INTO leasehold_events VALUES(12,0,1799409161.6304383278,'07f61dd1-bffb-4cc8-ab97-8ffcaca1afb0','queued',NULL);
INSERT INTO leasehold_events VALUES(13,0,1799409161.6423521041,'e50fbcd4-a608-4b9e-901d-a280d201aadb',NULL,'01a2f524d5aa7476a2e80aa0c6bb6f74');
INSERT INTO leasehold_events VALUES(14,0,1799409161.6499495506,'07f61dd1-bffb-4cc8-ab97-8ffcaca1afb0',NULL,'01a2f524d5b170909fe3012e7a9fe1c3');
INSERT INTO leasehold_events VALUES(15,0,1799409161.6560227871,'511d5a9c-44cb-4057-b366-77cd56f3d2a4','queued',NULL);
INSERT INTO leasehold_events VALUES(16,0,1799409161.6596689224,'07f61dd1-bffb-4cc8-ab97-8ffcaca1afb0',NULL,'01a2f524d5bb74a88a8bfb62306789c0');
INSERT INTO leasehold_events VALUES(17,0,1799409161.6665174961,'511d5a9c-44cb-4057-b366-77cd56f3d2a4',NULL,'01a2f524d5c276a7b4c4994c0e4e5c50');
INSERT INTO leasehold_events VALUES(18,0,1799409161.6731591224,'d24d2120-bb15-442c-a863-4aaf24d668d4','queued',NULL);
INSERT INTO leasehold_events VALUES(19,0,1799409161.6833493709,'511d5a9c-44cb-4057-b366-77cd56f3d2a4',NULL,'01a2f524d5d37279ada34234605bf30d');
INSERT INTO leasehold_events VALUES(20,0,1799409161.6863486767,'d24d2120-bb15-442c-a863-4aaf24d668d4',NULL,'01a2f524d5d6720185e5bf1f347e0f9f');
INSERT INTO leasehold_events VALUES(21,0,1799409161.6916549205,'2bc2d046-3c01-4334-86a3-6c0cdc252fbf','queued',NULL);
INSERT INTO leasehold_events VALUES(22,0,1799409161.6998381614,'d24d2120-bb15-442c-a863-4aaf24d668d4',NULL,'01a2f524d5e37614871ac76ba252a6d3');
INSERT INTO leasehold_events VALUES(23,0,1799409161.7034609318,'2bc2d046-3c01-4334-86a3-6c0cdc252fbf',NULL,'01a2f524d5e77695a6c80354698807a9');
INSERT INTO leasehold_events VALUES(24,0,1799409161.7255949974,'2bc2d046-3c01-4334-86a3-6c0cdc252fbf',NULL,'01a2f524d5fd7689bc5b6a5fb1e09bff');
INSERT INTO leasehold_events VALUES(25,0,1799409161.7331621647,'e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946','queued',NULL);
INSERT INTO leasehold_events VALUES(26,0,1799409161.7443892955,'e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946',NULL,'01a2f524d610728cba3936efe11d7927');
INSERT INTO leasehold_events VALUES(27,0,1799409161.7589020728,'e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946',NULL,'01a2f524d61e77f98ceb0518af124cb8');
INSERT INTO leasehold_events VALUES(28,0,1799409161.76069355,'f9cdf74b-3e31-4e6d-a79c-43c4ac1780df','queued',NULL);
INSERT INTO leasehold_events VALUES(29,0,1799409161.7715439797,'e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946',NULL,'01a2f524d62b74c2a6f059034ca345ff');
INSERT INTO leasehold_events VALUES(30,0,1799409161.7772021293,'e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946',NULL,'01a2f524d63176cc8d9f4ad2fec586bd');
INSERT INTO leasehold_events VALUES(31,0,1799409161.7772707938,'f9cdf74b-3e31-4e6d-a79c-43c4ac1780df',NULL,'01a2f524d63176cc8d9f4ad306a3655a');
INSERT INTO leasehold_events VALUES(32,0,1799409161.7845296859,'956baa1e-7b0f-4225-8001-77a701a169f6','queued',NULL);
INSERT INTO leasehold_events VALUES(33,0,1799409161.7971467971,'956baa1e-7b0f-4225-8001-77a701a169f6',NULL,'01a2f524d64577599b51611f63ff32ad');
INSERT INTO leasehold_events VALUES(34,0,1799409161.799617052,'e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946',NULL,'01a2f524d64775d2bb95b7bcaec41f2d');
INSERT INTO leasehold_events VALUES(35,0,1799409161.8156945705,'e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946',NULL,'01a2f524d657762984c0c1644456722e');
INSERT INTO leasehold_events VALUES(36,0,1799409161.8163297176,'9e17ce5a-e776-4ed2-be5d-808a10cd16c3','queued',NULL);
INSERT INTO leasehold_events VALUES(37,0,1799409161.8315207958,'e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946',NULL,'01a2f524d6677527b4a3c84258c743b5');
INSERT INTO leasehold_events VALUES(38,0,1799409161.8501524925,'956baa1e-7b0f-4225-8001-77a701a169f6',NULL,'01a2f524d67a758e8f84c1ca62aca262');
INSERT INTO leasehold_events VALUES(39,0,1799409161.8553574085,'e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946',NULL,'01a2f524d67f735899c495237b28acfb');
INSERT INTO leasehold_events VALUES(40,0,1799409161.8539040088,'b3c0b4a6-d490-4a5f-8e3d-56bfd5d17c47','queued',NULL);
INSERT INTO leasehold_events VALUES(41,0,1799409161.8804199695,'25385a39-f2b7-42f8-a152-16a5f42cad0b','queued',NULL);
INSERT INTO leasehold_events VALUES(42,0,1799409161.8899481296,'f9cdf74b-3e31-4e6d-a79c-43c4ac1780df',NULL,'01a2f524d6a173078d885a88c958fb22');
INSERT INTO leasehold_events VALUES(43,0,1799409161.897762537,'25385a39-f2b7-42f8-a152-16a5f42cad0b',NULL,'01a2f524d6a976b9a97f9fd6aa2a407a');
INSERT INTO leasehold_events VALUES(44,0,1799409161.9220976829,'4996655c-91ab-48bf-a0ce-73c39708ed6e','queued',NULL);
INSERT INTO leasehold_events VALUES(45,0,1799409161.9420261383,'4996655c-91ab-48bf-a0ce-73c39708ed6e',NULL,'01a2f524d6d6772b8bb0cd19ca4fff11');
INSERT INTO leasehold_events VALUES(46,0,1799409161.9451668262,'25385a39-f2b7-42f8-a152-16a5f42cad0b',NULL,'01a2f524d6d9748486fa10a04b59c905');
INSERT INTO leasehold_events VALUES(47,0,1799409162.0450177191,'4996655c-91ab-48bf-a0ce-73c39708ed6e',NULL,'01a2f524d73d75e3b6aff5977683811e');
INSERT INTO leasehold_events VALUES(48,0,1799409162.0645041465,'11fd0c0b-4b8f-4108-96fa-82de4c5a2be7','queued',NULL);
INSERT INTO leasehold_events VALUES(49,0,1799409162.072270155,'11fd0c0b-4b8f-4108-96fa-82de4c5a2be7',NULL,'01a2f524d7587405bc750e6f47b77b68');
INSERT INTO leasehold_events VALUES(50,0,1799409162.1682815552,'78b05d68-82ae-45b0-b70a-5c7c4b5a3586','queued',NULL);
INSERT INTO leasehold_events VALUES(51,0,1799409162.1908688545,'78b05d68-82ae-45b0-b70a-5c7c4b5a3586',NULL,'01a2f524d7ce76eb8404882fd6383992');
INSERT INTO leasehold_events VALUES(52,0,1799409162.2991235256,'8a6a63c2-59bd-47d5-8e82-9052679a35d3','queued',NULL);
INSERT INTO leasehold_events VALUES(53,0,1799409162.2991235256,'d17c8f6b-44d7-41dc-96c5-bc39f60943cc','queued',NULL);
INSERT INTO leasehold_events VALUES(54,0,1799409162.356609106,'8a6a63c2-59bd-47d5-8e82-9052679a35d3',NULL,'01a2f524d8747191a67fce1eb44ac386');
INSERT INTO leasehold_events VALUES(55,0,1799409162.3566639423,'d17c8f6b-44d7-41dc-96c5-bc39f60943cc',NULL,'01a2f524d8747191a67fce1fdda70910');
INSERT INTO leasehold_events VALUES(56,0,1799409162.3954591751,'8a6a63c2-59bd-47d5-8e82-9052679a35d3',NULL,'01a2f524d89b77e59ff940349798a83b');
INSERT INTO leasehold_events VALUES(57,0,1799409162.3965051174,'d17c8f6b-44d7-41dc-96c5-bc39f60943cc',NULL,'01a2f524d89c730982ebd2c0650508b4');
INSERT INTO leasehold_events VALUES(58,0,1799409162.6367404461,'f95d0ea6-ff8c-440f-aa9b-6133e7a01b03','queued',NULL);
INSERT INTO leasehold_events VALUES(59,0,1799409162.8073384761,'9e17ce5a-e776-4ed2-be5d-808a10cd16c3',NULL,'01a2f524da37724aa63dbd710529b8d9');
INSERT INTO leasehold_events VALUES(60,0,1799409162.9595453738,'78b05d68-82ae-45b0-b70a-5c7c4b5a3586',NULL,'01a2f524dacf7643a6b4df7f5a5cb509');
INSERT INTO leasehold_events VALUES(61,0,1799409162.9715130329,'11fd0c0b-4b8f-4108-96fa-82de4c5a2be7',NULL,'01a2f524dadb70a8bf6f67b6c8ec943c');
INSERT INTO leasehold_events VALUES(62,0,1799409162.9740281105,'f95d0ea6-ff8c-440f-aa9b-6133e7a01b03',NULL,'01a2f524dade75e8bbe5bb1cf257341c');
INSERT INTO leasehold_events VALUES(63,0,1799409163.4376084804,'f95d0ea6-ff8c-440f-aa9b-6133e7a01b03',NULL,'01a2f524dcad752792f8659d2209d089');
INSERT INTO leasehold_events VALUES(64,0,1799409163.4369144439,'d395f245-0f25-4b2a-aebd-80249b3d93eb','queued',NULL);
INSERT INTO leasehold_events VALUES(65,0,1799409163.4562523364,'d395f245-0f25-4b2a-aebd-80249b3d93eb',NULL,'01a2f524dcc0777587318a249969710a');
INSERT INTO leasehold_events VALUES(66,0,1799409163.7463350295,'d395f245-0f25-4b2a-aebd-80249b3d93eb',NULL,'01a2f524dde273ea80470461b73fd6cd');
INSERT INTO leasehold_events VALUES(67,0,1799409163.986824274,'e526e1aa-fff6-4d0c-a028-9406923b6579','queued',NULL);
INSERT INTO leasehold_events VALUES(68,0,1799409164.000373125,'e526e1aa-fff6-4d0c-a028-9406923b6579',NULL,'01a2f524dee07606b239f311caa2d633');
INSERT INTO leasehold_events VALUES(69,0,1799409164.0351352691,'e526e1aa-fff6-4d0c-a028-9406923b6579',NULL,'01a2f524df0377fcb8ad087153aa75f4');
INSERT INTO leasehold_events VALUES(70,0,1799409164.208261013,'b3c0b4a6-d490-4a5f-8e3d-56bfd5d17c47',NULL,'01a2f524dfb076a68522162f806fe986');
INSERT INTO leasehold_events VALUES(71,0,1799409166.0018103122,'f2c50e1b-1a62-4ac9-b85e-d254bcdac045','queued',NULL);
INSERT INTO leasehold_events VALUES(72,0,1799409166.0223255156,'f2c50e1b-1a62-4ac9-b85e-d254bcdac045',NULL,'01a2f524e6c6706d95be16676ed8d8ef');
INSERT INTO leasehold_events VALUES(73,0,1799409166.0541591645,'f2c50e1b-1a62-4ac9-b85e-d254bcdac045',NULL,'01a2f524e6e672c68809aea0e3d70a55');
INSERT INTO leasehold_events VALUES(74,0,1799409166.2171857356,'f262f7d4-eb5b-419b-b84c-24232638c003','queued',NULL);
INSERT INTO leasehold_events VALUES(75,0,1799409166.2318532466,'f262f7d4-eb5b-419b-b84c-24232638c003',NULL,'01a2f524e79777ceaca56f6d8bb16d85');
INSERT INTO leasehold_events VALUES(76,0,1799409166.2483355999,'f262f7d4-eb5b-419b-b84c-24232638c003',NULL,'01a2f524e7a8764a8864b96aee95c5f1');
INSERT INTO leasehold_events VALUES(77,0,1799409166.3897621631,'6e294d6c-5899-4c57-914b-6b1ed115a8df','queued',NULL);
INSERT INTO leasehold_events VALUES(78,0,1799409166.3897621631,'c5d81dd0-156d-4ff3-96e9-f59ac9c9d143','queued',NULL);
INSERT INTO leasehold_events VALUES(79,0,1799409166.3897621631,'d49d9ed1-728e-4150-8e4e-c14f2e3e9b9a','queued',NULL);
INSERT INTO leasehold_events VALUES(80,0,1799409166.6848282814,'d49d9ed1-728e-4150-8e4e-c14f2e3e9b9a',NULL,'01a2f524e95c755cad823b9950c2e372');
INSERT INTO leasehold_events VALUES(81,0,1799409166.8631350994,'a0fb327c-2458-4749-815d-d36254aa646d','queued',NULL);
INSERT INTO leasehold_events VALUES(82,0,1799409166.8814966678,'a0fb327c-2458-4749-815d-d36254aa646d',NULL,'01a2f524ea2174f0a2ffde0a2c716201');
INSERT INTO leasehold_events VALUES(83,0,1799409166.9549517631,'43478c19-0e4d-4b1e-9662-684b89edf2af','queued',NULL);
INSERT INTO leasehold_events VALUES(84,0,1799409166.9549517631,'43478c19-0e4d-4b1e-9662-684b89edf2af',NULL,'01a2f524ea6b7255a17d22fde3d49a61');
INSERT INTO leasehold_events VALUES(85,0,1799409166.9826917647,'4492884e-2d80-4a42-9283-decfdaa1a1a8','queued',NULL);
INSERT INTO leasehold_events VALUES(86,0,1799409167.0031023025,'3dcb05b6-a035-491e-b0f8-d6c3ba296754','queued',NULL);
INSERT INTO leasehold_events VALUES(87,0,1799409167.0253345966,'d996de8b-4366-426f-aaef-61dc778394ba','queued',NULL);
INSERT INTO leasehold_events VALUES(88,0,1799409167.0430755614,'bacec99c-86a1-4269-a0cd-53f06db1f2fc','queued',NULL);
INSERT INTO leasehold_events VALUES(89,0,1799409167.0430755614,'bacec99c-86a1-4269-a0cd-53f06db1f2fc',NULL,'01a2f524eac37770bb2d83d475b47829');
INSERT INTO leasehold_events VALUES(90,0,1799409167.302986145,'e5232ab4-34ef-4629-bc9a-3ebb1c2fade8','queued',NULL);
INSERT INTO leasehold_events VALUES(91,0,1799409167.4318342208,'bcb58fbe-70b3-4288-a2f5-670911a94a5f','queued',NULL);
INSERT INTO leasehold_events VALUES(92,0,1799409167.4985616207,'87fbe44e-d08a-4b87-9242-dfb42e16dc28','queued',NULL);
INSERT INTO leasehold_events VALUES(93,0,1799409167.4985616207,'8a196109-c99c-41be-8d13-63f416daa3cd','queued',NULL);
INSERT INTO leasehold_events VALUES(94,0,1799409167.5964097976,'b0dbf54e-5c7a-400c-a0a2-d8c00faa68fc','queued',NULL);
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
, probe_at REAL, probe_id TEXT, openings INTEGER);
INSERT INTO leasehold_limits VALUES('account',1,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_limits VALUES('claude',NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_limits VALUES('merge:main:7b123af8',1,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_limits VALUES('merge:main:78270807',1,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_limits VALUES('batch:pending:d9d48033',1,NULL,NULL,NULL,NULL,NULL);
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
INSERT INTO leasehold_dependencies VALUES('bacec99c-86a1-4269-a0cd-53f06db1f2fc','d996de8b-4366-426f-aaef-61dc778394ba',1,NULL);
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
INSERT INTO leasehold_schedules VALUES('nightly','0 2 * * *','UTC',3600.0,0.0,'skip','{"spec": {"action_kind": "command", "args": {"action_command": "true"}, "execution_target": "host", "required_capabilities": ["leasehold:permitted", "leasehold:env"], "concurrency_key": null, "library_ref": null, "library_content_hash": null}, "settings": {"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524d54b719b8876b176b3021578"}, "name": "nightly", "priority": 0, "submitter": "user-a@host-a"}',NULL,NULL,1799409161.548930645,1799460000.0,1799409161.5826079845,NULL,NULL,NULL);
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
INSERT INTO leasehold_attempts VALUES('07f61dd1-bffb-4cc8-ab97-8ffcaca1afb0',1,'1a970058:e5efc5ca',1799409161.6596689224,'task',0,NULL,0,0.0011729999999999999975,0.0,23820,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('11fd0c0b-4b8f-4108-96fa-82de4c5a2be7',1,'1a970058:e5efc5ca',1799409162.9715130329,'task',0,NULL,0,0.062149000000000002852,0.031476999999999998036,41384,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('163f2772-5216-4651-b547-f6f57af89936',1,'1a970058:e5efc5ca',1799409161.622133255,'task',0,NULL,0,0.00089999999999999997536,0.0,23820,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('25385a39-f2b7-42f8-a152-16a5f42cad0b',1,'1a970058:e5efc5ca',1799409161.9451668262,'task',1,NULL,0,0.015925000000000001654,0.0011399999999999999543,37124,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('2bc2d046-3c01-4334-86a3-6c0cdc252fbf',1,'1a970058:e5efc5ca',1799409161.7255949974,'task',NULL,9,0,0.0010349999999999998957,0.0,23820,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('4996655c-91ab-48bf-a0ce-73c39708ed6e',1,'1a970058:e5efc5ca',1799409162.0450177191,'task',0,NULL,0,0.0078180000000000002963,0.005308000000000000218,24204,0,3000,300,0.017999999999999998639);
INSERT INTO leasehold_attempts VALUES('511d5a9c-44cb-4057-b366-77cd56f3d2a4',1,'1a970058:e5efc5ca',1799409161.6833493709,'task',7,NULL,0,0.0,0.00092500000000000004093,23820,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('78b05d68-82ae-45b0-b70a-5c7c4b5a3586',1,'1a970058:e5efc5ca',1799409162.3725740909,'task',1,NULL,0,0.024160999999999998449,0.017739000000000001294,37280,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('8a6a63c2-59bd-47d5-8e82-9052679a35d3',1,'1a970058:e5efc5ca',1799409162.3954591751,'task',0,NULL,0,0.0010640000000000000585,0.0,21388,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('956baa1e-7b0f-4225-8001-77a701a169f6',1,'1a970058:e5efc5ca',1799409161.8501524925,'task',0,NULL,0,0.0070769999999999999573,0.0045170000000000001816,40880,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('d17c8f6b-44d7-41dc-96c5-bc39f60943cc',1,'1a970058:e5efc5ca',1799409162.3965051174,'task',0,NULL,0,0.00093700000000000000736,0.0,21516,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('d24d2120-bb15-442c-a863-4aaf24d668d4',1,'1a970058:e5efc5ca',1799409161.6998381614,'task',0,NULL,0,0.00090200000000000002398,0.0,23820,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('d395f245-0f25-4b2a-aebd-80249b3d93eb',1,'1a970058:e5efc5ca',1799409163.7463350295,'task',0,NULL,0,0.050587000000000000021,0.026442000000000000226,42084,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('e50fbcd4-a608-4b9e-901d-a280d201aadb',1,'1a970058:e5efc5ca',1799409161.6423521041,'task',0,NULL,0,0.00097599999999999997955,0.0,23820,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('e526e1aa-fff6-4d0c-a028-9406923b6579',1,'1a970058:e5efc5ca',1799409164.0351352691,'task',0,NULL,0,0.00094499999999999998497,0.0,21516,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946',1,'1a970058:e5efc5ca',1799409161.7589020728,'task',1,NULL,0,0.00094499999999999998497,0.0,23820,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946',2,'1a970058:e5efc5ca',1799409161.799617052,'task',1,NULL,0,0.00093000000000000005405,0.0,20876,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('e8e9cb91-75fa-49ef-b8fb-3fe5ef6ea946',3,'1a970058:e5efc5ca',1799409161.8553574085,'task',1,NULL,0,0.00099599999999999992358,0.0,24076,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('f262f7d4-eb5b-419b-b84c-24232638c003',1,'1a970058:e5efc5ca',1799409166.2483355999,'task',1,NULL,0,0.0014940000000000001022,0.0,23564,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('f2c50e1b-1a62-4ac9-b85e-d254bcdac045',1,'1a970058:e5efc5ca',1799409166.0541591645,'task',NULL,9,0,0.001889000000000000054,0.0,21260,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('f95d0ea6-ff8c-440f-aa9b-6133e7a01b03',1,'1a970058:e5efc5ca',1799409163.4376084804,'task',0,NULL,0,0.073267999999999999793,0.031217000000000001691,42660,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('f9cdf74b-3e31-4e6d-a79c-43c4ac1780df',1,'1a970058:e5efc5ca',1799409161.8899481296,'timeout',NULL,15,0,0.0020089999999999999351,0.0,23820,0,NULL,NULL,NULL);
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
  is_cut_short INTEGER NOT NULL, subject TEXT, payer TEXT,
  PRIMARY KEY (task_id, attempt)
);
INSERT INTO leasehold_agent_runs VALUES('4996655c-91ab-48bf-a0ce-73c39708ed6e',1,1799409162.0433461665,'claude','894c178f-0ef8-4ab0-9469-a923df4fdecc',replace('The work is done.\n\n- first finding\n- second finding','\n',char(10)),'[]',NULL,0,NULL,'key');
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
INSERT INTO leasehold_conversations VALUES('4996655c-91ab-48bf-a0ce-73c39708ed6e','894c178f-0ef8-4ab0-9469-a923df4fdecc',NULL,'/fixture',3000,300,0.017999999999999998639);
CREATE TABLE leasehold_replies (
  task_id      TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  conversation TEXT NOT NULL
);
INSERT INTO leasehold_replies VALUES('bcb58fbe-70b3-4288-a2f5-670911a94a5f','4996655c-91ab-48bf-a0ce-73c39708ed6e');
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
  cost_usd      REAL, needs TEXT, payer TEXT,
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
, remote TEXT, imported_head TEXT, imported_branch TEXT, imported_host TEXT, imported_to TEXT, diff_base TEXT);
INSERT INTO leasehold_worktrees VALUES('11fd0c0b-4b8f-4108-96fa-82de4c5a2be7',1,'11fd0c0b-4b8f-4108-96fa-82de4c5a2be7','1a970058','host-a','/fixture/shop','/fixture/state/worktrees/11fd0c0b-06f8dcd0','4eec32766474120772f4acba92f512a5777ce6bd','main','leasehold/typo','fd1142db60743ebc35565d97decf4584e9ab3900',1,1,1,1,'removed',NULL,NULL,1799409162.9531514644,'{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "README", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/README b/README\nindex 16984df..41d25f5 100644\n--- a/README\n+++ b/README\n@@ -1 +1 @@\n-teh\n+the\n", "is_truncated": false}',NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_worktrees VALUES('78b05d68-82ae-45b0-b70a-5c7c4b5a3586',1,'78b05d68-82ae-45b0-b70a-5c7c4b5a3586','1a970058','host-a','/fixture/shop','/fixture/state/worktrees/78b05d68-7db96d13','4eec32766474120772f4acba92f512a5777ce6bd','main','leasehold/78b05d68','0410a26d5ffe63cfee6fdfeb57366afbcdb82c2e',1,1,0,0,'removed',NULL,NULL,1799409163.0381624699,'{"stat": {"files": 1, "insertions": 0, "deletions": 0}, "files": [{"path": "broken", "old_path": null, "insertions": 0, "deletions": 0}], "patch": "diff --git a/broken b/broken\nnew file mode 100644\nindex 0000000..e69de29\n", "is_truncated": false}',NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_worktrees VALUES('f95d0ea6-ff8c-440f-aa9b-6133e7a01b03',1,'f95d0ea6-ff8c-440f-aa9b-6133e7a01b03','1a970058','host-a','/fixture/site','/fixture/state/worktrees/f95d0ea6-1899035c','5d1ffba742ba0a658ad93bafe4aee4b198e964e3','main','leasehold/title','87c3a9f301dd3457925f31c358b964ada1018be2',1,1,1,1,'removed',NULL,NULL,1799409163.4304842948,'{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "index", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/index b/index\nindex 5e72f75..2fd89ce 100644\n--- a/index\n+++ b/index\n@@ -1 +1 @@\n-home\n+Home\n", "is_truncated": false}',NULL,NULL,NULL,NULL,NULL,NULL);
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
, submitter TEXT, repository TEXT, appended_at REAL, notes JSON, rules JSON, last_settings JSON);
INSERT INTO leasehold_batches VALUES('8d1ba1f3-ccc9-4f5b-9bbf-46f31686bbf4','grown','echo acc 0.{n}','["n"]',1799409161.2406256198,NULL,NULL,NULL,0,0,NULL,1,1799409164.0351352691,'completed','user-a@host-a','/fixture/site',1799409163.986824274,NULL,'{"by_value": false, "row_files": [], "extra_columns": [], "unused_columns": []}','{"cwd": "/fixture/site", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524deb57766a98e3528c4a790e4", "batch": "8d1ba1f3-ccc9-4f5b-9bbf-46f31686bbf4", "metric": ["acc=acc (\\S+)"]}');
INSERT INTO leasehold_batches VALUES('8a8d940b-9b55-4781-bd37-7d2bf1b47773','sweep','echo acc 0.{n}','["n"]',1799409162.2991235256,NULL,NULL,NULL,0,0,NULL,0,1799409162.3965051174,'completed','user-a@host-a','',NULL,NULL,'{"by_value": false, "row_files": [], "extra_columns": [], "unused_columns": []}','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524d8327640a59d4856654b104c", "batch": "8a8d940b-9b55-4781-bd37-7d2bf1b47773", "metric": ["acc=acc (\\S+)"]}');
INSERT INTO leasehold_batches VALUES('e3e33510-ddf4-4142-b872-7dd3de83c1f6','todo','claude {line}','["line"]',1799409166.3897621631,NULL,NULL,NULL,0,0,NULL,0,NULL,NULL,'user-a@host-a','/fixture/site',1799409166.6848282814,'{"host-a:/fixture/site:main:/fixture/site/TODO.md": [13855991318233192903]}','{"by_value": false, "row_files": [], "extra_columns": [], "unused_columns": []}','{"cwd": "/fixture/site", "idle_timeout": 5400.0, "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "5d1ffba742ba0a658ad93bafe4aee4b198e964e3", "name": "main", "has_uncommitted": true}}, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524e82f72b7807c0e214adf29ee", "batch": "e3e33510-ddf4-4142-b872-7dd3de83c1f6", "merge": true, "squash": true, "stack": true, "stop_unchanged": true}');
INSERT INTO leasehold_batches VALUES('d9d48033-cb58-432b-a389-7c7454307a70','pending','echo acc 0.{n}','["n"]',1799409167.4985616207,'batch:pending:d9d48033',1,NULL,0,0,NULL,0,NULL,NULL,'user-a@host-a','',NULL,NULL,'{"by_value": false, "row_files": [], "extra_columns": [], "unused_columns": []}','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/01c9994c33f0dd1487e4c0c0045f6fa8/01a2f524ec8872edb0ab4a29c088b878", "batch": "d9d48033-cb58-432b-a389-7c7454307a70", "metric": ["acc=acc (\\S+)"]}');
CREATE TABLE leasehold_batch_tasks (
  batch_id   TEXT NOT NULL,
  number     INTEGER NOT NULL,
  task_id    TEXT NOT NULL,
  status     TEXT NOT NULL,
  parameters JSON NOT NULL, discarded_id TEXT, follows INTEGER, source TEXT, withdrawn_id TEXT,
  PRIMARY KEY (batch_id, number)
) WITHOUT ROWID;
INSERT INTO leasehold_batch_tasks VALUES('8a8d940b-9b55-4781-bd37-7d2bf1b47773',1,'8a6a63c2-59bd-47d5-8e82-9052679a35d3','completed','["1"]',NULL,NULL,NULL,NULL);
INSERT INTO leasehold_batch_tasks VALUES('8a8d940b-9b55-4781-bd37-7d2bf1b47773',2,'d17c8f6b-44d7-41dc-96c5-bc39f60943cc','completed','["2"]',NULL,NULL,NULL,NULL);
INSERT INTO leasehold_batch_tasks VALUES('8d1ba1f3-ccc9-4f5b-9bbf-46f31686bbf4',1,'214fc739-3790-4834-b1da-1f32bba1ae28','completed','["1"]',NULL,NULL,NULL,NULL);
INSERT INTO leasehold_batch_tasks VALUES('8d1ba1f3-ccc9-4f5b-9bbf-46f31686bbf4',2,'e526e1aa-fff6-4d0c-a028-9406923b6579','completed','["2"]',NULL,NULL,NULL,NULL);
INSERT INTO leasehold_batch_tasks VALUES('d9d48033-cb58-432b-a389-7c7454307a70',1,'87fbe44e-d08a-4b87-9242-dfb42e16dc28','queued','["1"]',NULL,NULL,NULL,NULL);
INSERT INTO leasehold_batch_tasks VALUES('d9d48033-cb58-432b-a389-7c7454307a70',2,'8a196109-c99c-41be-8d13-63f416daa3cd','queued','["2"]',NULL,NULL,NULL,NULL);
INSERT INTO leasehold_batch_tasks VALUES('e3e33510-ddf4-4142-b872-7dd3de83c1f6',1,'6e294d6c-5899-4c57-914b-6b1ed115a8df','queued','["1. [ ] Add a menu"]',NULL,NULL,'host-a:/fixture/site:main:/fixture/site/TODO.md',NULL);
INSERT INTO leasehold_batch_tasks VALUES('e3e33510-ddf4-4142-b872-7dd3de83c1f6',2,'c5d81dd0-156d-4ff3-96e9-f59ac9c9d143','queued','["2. [ ] Style it"]',NULL,1,'host-a:/fixture/site:main:/fixture/site/TODO.md',NULL);
INSERT INTO leasehold_batch_tasks VALUES('e3e33510-ddf4-4142-b872-7dd3de83c1f6',3,'d49d9ed1-728e-4150-8e4e-c14f2e3e9b9a','cancelled','["3. [ ] Drop it"]',NULL,2,'host-a:/fixture/site:main:/fixture/site/TODO.md','d49d9ed1-728e-4150-8e4e-c14f2e3e9b9a');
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
, billed_to TEXT, billed_until REAL);
INSERT INTO leasehold_quotas VALUES('account',20.0,5.0,NULL,NULL,NULL,NULL,NULL);
CREATE TABLE leasehold_results (
  task_id      TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  -- The merge, revert or repair that follows the task. Its own id if it gets no merge because it needs attention.
  next_id      TEXT,
  -- The limit of the merged branch, if the task is one of those itself.
  merge_limit  TEXT,
  -- The last commit of the merged branch that held its work.
  merged_tip   TEXT,
  discarded_at REAL
, examined_tips TEXT, rebuilt_on TEXT);
INSERT INTO leasehold_results VALUES('d395f245-0f25-4b2a-aebd-80249b3d93eb',NULL,'merge:main:7b123af8',NULL,NULL,NULL,NULL);
INSERT INTO leasehold_results VALUES('f95d0ea6-ff8c-440f-aa9b-6133e7a01b03','d395f245-0f25-4b2a-aebd-80249b3d93eb',NULL,'ac53527acfa8b23a4e8c43770392bad6f20662f5',NULL,NULL,NULL);
INSERT INTO leasehold_results VALUES('78b05d68-82ae-45b0-b70a-5c7c4b5a3586',NULL,NULL,NULL,1799409167.1811234951,NULL,NULL);
INSERT INTO leasehold_results VALUES('e5232ab4-34ef-4629-bc9a-3ebb1c2fade8',NULL,'merge:main:78270807',NULL,NULL,NULL,NULL);
INSERT INTO leasehold_results VALUES('11fd0c0b-4b8f-4108-96fa-82de4c5a2be7','e5232ab4-34ef-4629-bc9a-3ebb1c2fade8',NULL,NULL,NULL,NULL,NULL);
CREATE TABLE leasehold_task_results (
  task_id TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  fields  JSON NOT NULL
);
INSERT INTO leasehold_task_results VALUES('8a6a63c2-59bd-47d5-8e82-9052679a35d3','{"acc": 0.1}');
INSERT INTO leasehold_task_results VALUES('d17c8f6b-44d7-41dc-96c5-bc39f60943cc','{"acc": 0.2}');
INSERT INTO leasehold_task_results VALUES('e526e1aa-fff6-4d0c-a028-9406923b6579','{"acc": 0.2}');
CREATE TABLE leasehold_task_pauses (
  id     TEXT NOT NULL PRIMARY KEY,
  since  REAL NOT NULL,
  source TEXT NOT NULL,
  actor  TEXT NOT NULL,
  reason TEXT
);
INSERT INTO leasehold_task_pauses VALUES('43478c19-0e4d-4b1e-9662-684b89edf2af',1799409167.073319435,'operator','user-a@host-a',NULL);
CREATE TABLE leasehold_batch_cancels (
  batch_id TEXT NOT NULL PRIMARY KEY,
  source   TEXT NOT NULL,
  actor    TEXT NOT NULL
);
CREATE TABLE leasehold_submitters (
  submitted_at REAL NOT NULL PRIMARY KEY,
  submitter    TEXT NOT NULL
);
CREATE TABLE leasehold_bundles (
  commit_id TEXT NOT NULL PRIMARY KEY,
  base      TEXT,
  stored_at REAL NOT NULL,
  data      BLOB NOT NULL
);
CREATE TABLE leasehold_provenance (
  task_id TEXT NOT NULL REFERENCES schedule_runs(id) ON DELETE CASCADE,
  attempt INTEGER NOT NULL,
  facts   JSON NOT NULL,
  PRIMARY KEY (task_id, attempt)
) WITHOUT ROWID;
INSERT INTO leasehold_provenance VALUES('8a6a63c2-59bd-47d5-8e82-9052679a35d3',1,'{"commit": null, "changes": null, "program": "/usr/bin/echo", "gpus": []}');
INSERT INTO leasehold_provenance VALUES('d17c8f6b-44d7-41dc-96c5-bc39f60943cc',1,'{"commit": null, "changes": null, "program": "/usr/bin/echo", "gpus": []}');
INSERT INTO leasehold_provenance VALUES('e526e1aa-fff6-4d0c-a028-9406923b6579',1,'{"commit": "5d1ffba742ba0a658ad93bafe4aee4b198e964e3", "changes": "ba96e0abfc31fa57", "program": "/usr/bin/echo", "gpus": []}');
CREATE TABLE leasehold_code (
  batch_id TEXT NOT NULL,
  id       TEXT NOT NULL,
  seen_at  REAL NOT NULL,
  facts    JSON NOT NULL,
  PRIMARY KEY (batch_id, id)
);
INSERT INTO leasehold_code VALUES('8d1ba1f3-ccc9-4f5b-9bbf-46f31686bbf4','5d1ffba742ba0a658ad93bafe4aee4b198e964e3+7f41acb6dcad8ef2',1799409161.280207157,'{"repository": "/fixture/site", "host": "host-a", "commit": "5d1ffba742ba0a658ad93bafe4aee4b198e964e3", "changes": "7f41acb6dcad8ef2", "edits": {"draft": {"old": "0a38dda934d0463c55c7a71d0c1d50c57d36d83d", "new": "2a034083d2e30c106db4d4327ff5a081a0556317"}}, "unsaved": []}');
INSERT INTO leasehold_code VALUES('8d1ba1f3-ccc9-4f5b-9bbf-46f31686bbf4','5d1ffba742ba0a658ad93bafe4aee4b198e964e3+ba96e0abfc31fa57',1799409164.0211536883,'{"repository": "/fixture/site", "host": "host-a", "commit": "5d1ffba742ba0a658ad93bafe4aee4b198e964e3", "changes": "ba96e0abfc31fa57", "edits": {"draft": {"old": "0a38dda934d0463c55c7a71d0c1d50c57d36d83d", "new": "61a37f2225c3fa03a411586bdf0a8c224319948b"}}, "unsaved": []}');
CREATE TABLE leasehold_kept_runs (
  batch_id TEXT NOT NULL,
  number   INTEGER NOT NULL,
  task_id  TEXT NOT NULL,
  facts    JSON NOT NULL,
  PRIMARY KEY (batch_id, number, task_id)
) WITHOUT ROWID;
INSERT INTO leasehold_kept_runs VALUES('8d1ba1f3-ccc9-4f5b-9bbf-46f31686bbf4',1,'214fc739-3790-4834-b1da-1f32bba1ae28','{"task_id": "214fc739-3790-4834-b1da-1f32bba1ae28", "status": "completed", "created_at": 1799409161.2406256, "results": {"acc": 0.1}, "is_inferred": false, "changed": null, "provenance": {"commit": "5d1ffba742ba0a658ad93bafe4aee4b198e964e3", "changes": "7f41acb6dcad8ef2", "program": "/usr/bin/echo", "gpus": []}, "remains": {"kind": "command", "created_at": 1799409161.2406256, "ended_at": 1799409161.2950754, "attempts": 1, "exit_code": 0, "cause": null, "seconds": 0.04051947593688965}}');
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
CREATE INDEX leasehold_withdrawn ON leasehold_batch_tasks (batch_id) WHERE withdrawn_id IS NOT NULL;
CREATE INDEX leasehold_watched ON leasehold_results (task_id) WHERE examined_tips IS NOT NULL;
CREATE INDEX leasehold_behind ON schedule_runs (id)
WHERE instr(required_capabilities, '"leasehold:behind"') > 0 AND status IN ('queued', 'waiting_dependency');
COMMIT;
