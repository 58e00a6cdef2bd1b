PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE leasehold_migrations (version TEXT NOT NULL PRIMARY KEY, run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP);
INSERT INTO leasehold_migrations VALUES('20261217000001','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261217000002','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261217000003','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261223000004','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261223000005','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261224000006','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261225000007','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261225000008','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261225000009','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261226000010','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261226000011','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261226000012','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261226000013','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261226000014','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261226000015','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261226000016','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261226000017','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261227000018','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261230000019','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261230000020','2027-01-09 09:57:04');
INSERT INTO leasehold_migrations VALUES('20261231000021','2027-01-09 09:57:04');
CREATE TABLE __diesel_schema_migrations (
       version VARCHAR(50) PRIMARY KEY NOT NULL,
       run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP
);
INSERT INTO __diesel_schema_migrations VALUES('000-leasehold-0.2','2027-01-09 09:57:04');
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
INSERT INTO schedule_runs VALUES('e4cadb88-25e7-4970-a3f5-4540e4b84624',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo hello"]}','completed',0,NULL,0,1799488625.0186762809,1799488625.1282241344,NULL,1799488625.0186762809,1799488625.1282241344,'run.completed.ok','task execution completed','[]',11799488625.018676757,'d6c5caab:cd9b6011',1799488635.0610482693,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('9ab091f5-d447-4a83-aedb-44fd8af131f7',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1799488625.0655856133,1799488625.1516525745,NULL,1799488625.0655856133,1799488625.1516525745,'run.completed.ok','task execution completed','[]',11799488625.065586089,'d6c5caab:cd9b6011',1799488635.1189968585,NULL,1,'["limit:account"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('91c57418-df44-43a9-8018-55589c40bbc6',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1799488625.0908281803,1799488625.1625127792,NULL,1799488625.0908281803,1799488625.1625127792,'run.completed.ok','task execution completed','[]',11799488625.090827941,'d6c5caab:cd9b6011',1799488635.1190686225,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('e20c4947-30e1-49af-b264-f93dbcfc4130',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "exit 7"]}','failed',7,NULL,0,1799488625.1316390037,1799488625.2330055237,'exit code 7',1799488625.1316390037,1799488625.2330055237,'run.failed.exit_nonzero','exit code 7','[]',11799488625.13163948,'d6c5caab:cd9b6011',1799488635.1904613971,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('450ee890-d2fd-4ea4-8d30-db7529220983',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1799488625.2191300392,1799488625.2840905189,NULL,1799488625.2191300392,1799488625.2840905189,'run.completed.ok','task execution completed','[]',11799488625.219129562,'d6c5caab:cd9b6011',1799488635.2543792724,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('9d327491-7594-4953-9733-676d1fceef7f',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}','failed',-9,NULL,0,1799488625.2942595482,1799488625.3660464286,'exit code -9',1799488625.2942595482,1799488625.3660464286,'run.failed.exit_nonzero','exit code -9','[]',11799488625.294260025,'d6c5caab:cd9b6011',1799488635.3379776478,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('66a29a80-ad72-4412-8987-4e0d5c0a27c8',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "false"]}','failed',1,NULL,0,1799488625.362401247,1799488625.7001583575,'exit code 1',1799488625.362401247,1799488625.7001583575,'run.failed.exit_nonzero','exit code 1','[]',11799488625.362401962,'d6c5caab:cd9b6011',1799488635.6536839008,NULL,3,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('ff668ef3-5cbe-433a-98f9-f42967ed3357',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "sleep 60"]}','timed_out',NULL,NULL,0,1799488625.4028794765,1799488625.5343008041,NULL,1799488625.4028794765,1799488625.5343008041,'run.timed_out.deadline','the task took longer than its 0.1 s','[]',11799488625.402879714,'d6c5caab:cd9b6011',1799488635.4153525829,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('b986fb52-3545-4c55-afa3-d2f04a44dd33',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','failed',0,NULL,0,1799488625.491122961,1799488625.6414666176,replace('exit code 0, but the contract is not met: the check "false" ended with exit code 1\nexit code 1','\n',char(10)),1799488625.491122961,1799488625.6414666176,'run.failed.contract_unmet','exit code 0, but the contract is not met: the check "false" ended with exit code 1','[]',11799488625.491123199,'d6c5caab:cd9b6011',1799488635.5240473747,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('71738726-506f-41a1-b510-40a7f635de7b',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','skipped',NULL,NULL,0,1799488625.5647006035,1799488626.6018631458,NULL,1799488625.5647006035,1799488626.6018631458,'run.skipped.expired','expired before it started','[]',11799488625.56470108,NULL,NULL,NULL,0,'["leasehold", "nobody"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('35900a5a-d446-4b5a-af62-a6d3b43c0155',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','cancelled',NULL,NULL,0,1799488625.6447918415,1799488628.7043001651,NULL,1799488625.6447918415,1799488628.7043001651,'run.cancelled.orchestrator','task application cancelled before lease','[]',11799488625.644792556,NULL,NULL,NULL,0,'["leasehold", "nobody"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('dd05d0df-337c-4ef3-871f-3b4b02d98012',NULL,NULL,'{}','workflow','{"steps": [{"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "true"]}}, {"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "false"]}}]}','failed',1,NULL,0,1799488625.7180597782,1799488625.832266569,'step 2: exit code 1',1799488625.7180597782,1799488625.832266569,'run.failed.exit_nonzero','step 2: exit code 1','[]',11799488625.718059539,'d6c5caab:cd9b6011',1799488635.7305579185,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('75c3e2e2-7b36-4302-9490-1d1303aa00f4',NULL,NULL,'{}','claude','{"prompt": "hello"}','completed',0,NULL,0,1799488625.8607413768,1799488626.0869231224,NULL,1799488625.8607413768,1799488626.0869231224,'run.completed.ok','task execution completed','[]',11799488625.860740661,'d6c5caab:cd9b6011',1799488635.8796312809,NULL,1,'["leasehold:permitted", "limit:claude", "leasehold:agents", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('0b10e4b4-fd2d-4284-848b-4f0d788842bc',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo the >README"]}','completed',0,NULL,0,1799488626.1021914481,1799488627.4760119915,NULL,1799488626.1021914481,1799488627.4760119915,'run.completed.ok','task execution completed','[]',11799488626.102191924,'d6c5caab:cd9b6011',1799488636.1345813274,NULL,1,'["leasehold:permitted", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('014dcb55-5724-49d4-8872-e869f7d4daab',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "touch broken; false"]}','failed',1,NULL,0,1799488626.2872495651,1799488627.4661695957,'exit code 1',1799488626.2872495651,1799488627.4661695957,'run.failed.exit_nonzero','exit code 1','[]',11799488626.287250518,'d6c5caab:cd9b6011',1799488636.3577473164,NULL,1,'["leasehold:permitted", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('2e5b8bfb-2656-408a-8f69-137c8bf39dfd',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}','completed',0,NULL,0,1799488626.4498362541,1799488626.6295545101,NULL,1799488626.4498362541,1799488626.6295545101,'run.completed.ok','task execution completed','[]',11799488626.449836731,'d6c5caab:cd9b6011',1799488636.5290179252,NULL,1,'["leasehold:permitted", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('b8320ac3-e670-4d48-8346-3231548048da',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}','completed',0,NULL,0,1799488626.4498362541,1799488626.6603913306,NULL,1799488626.4498362541,1799488626.6603913306,'run.completed.ok','task execution completed','[]',11799488626.449836731,'d6c5caab:cd9b6011',1799488636.5290744304,NULL,1,'["leasehold:permitted", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('0a8c2d3e-6031-4c2b-b5a2-7b3cad8e67b2',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo Home >index"]}','completed',0,NULL,0,1799488626.9621586799,1799488627.9673147201,NULL,1799488626.9621586799,1799488627.9673147201,'run.completed.ok','task execution completed','[]',11799488626.962158203,'d6c5caab:cd9b6011',1799488637.6581094264,NULL,1,'["leasehold:permitted", "leasehold:option:merge", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('cf0fad43-f66c-40f2-ad66-09dd8b7e83cf',NULL,NULL,'{}','leasehold:merge','{"task": "0a8c2d3e-6031-4c2b-b5a2-7b3cad8e67b2", "name": "title", "base_branch": "main", "limit": "merge:main:9f8a9872", "is_revert": false, "is_restored": false, "accepted": null, "repairs": 0, "obstacle": ""}','completed',0,NULL,0,1799488627.9668431282,1799488628.4739515782,NULL,1799488627.9668431282,1799488628.4739515782,'run.completed.ok','merged into leasehold-merged/main; check passed','[]',11799488626.962158203,'d6c5caab:cd9b6011',1799488637.9954299926,NULL,1,'["leasehold:permitted", "limit:merge:main:9f8a9872", "leasehold:option:merge", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('5ca2bd95-95a0-4773-8878-db443e94f78f',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}','failed',-9,'9d327491-7594-4953-9733-676d1fceef7f',1,1799488630.083963871,1799488630.1368858814,'exit code -9',1799488630.083963871,1799488630.1368858814,'run.failed.exit_nonzero','exit code -9','[]',11799488630.083963394,'d6c5caab:cd9b6011',1799488640.1099193096,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('e9e9576a-d47e-4153-8e5e-59e5a4d4cfa1',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "false"]}','retry_wait',NULL,NULL,0,1799488630.2501628399,NULL,NULL,1799488630.2501628399,1799488630.303429842,'run.retry_wait.backoff','failure 1 of 2 (exit code 1): next attempt in 8625162.0 s','[]',11799488630.250162124,NULL,NULL,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('895c7f8b-cbf7-4bda-8a86-132c6884a8de',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$FIXTURE_ENDS\" ] || { echo >started; sleep 60; }"]}','running',NULL,NULL,0,1799488630.4342951774,NULL,NULL,1799488630.4342951774,1799488630.4520919322,'run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]',11799488630.434295654,'d6c5caab:cd9b6011',1799488640.452096939,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('65d13497-860d-41d4-a300-63719bf85b14',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','waiting_dependency',NULL,NULL,0,1799488630.5211751461,NULL,NULL,1799488630.5211751461,1799488630.5211751461,'run.waiting_dependency.not_before','waiting for its start time','[]',11799488630.521175384,NULL,NULL,NULL,0,'["leasehold", "leasehold:paused"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('a22f8acf-8a1c-4003-82bd-e17799925018',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','queued',NULL,NULL,0,1799488630.5639817714,NULL,NULL,1799488630.5639817714,NULL,NULL,NULL,NULL,11799488630.56398201,NULL,NULL,'host-a:gpu-exclusive',0,'["leasehold", "gpu-exclusive"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('42b23b51-ff5c-4858-a301-766fc7d64e12',NULL,NULL,'{}','agent','{"action_prompt": "tidy up"}','queued',NULL,NULL,0,1799488630.5866236685,NULL,NULL,1799488630.5866236685,NULL,NULL,NULL,NULL,1799488630.5866236685,NULL,NULL,NULL,0,'[]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('936a93b3-2066-4fa0-a2ee-e777fd6f049c',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$COLOUR\" = blue ]"]}','queued',NULL,NULL,0,1799488630.6101000308,NULL,NULL,1799488630.6101000308,NULL,NULL,NULL,NULL,11799488630.610099792,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('b9b1a05a-663a-4eb7-8581-f8189b090274',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','waiting_dependency',NULL,NULL,0,1799488630.6359925269,NULL,NULL,1799488630.6359925269,1799488630.6359925269,'run.waiting_dependency.tasks','waiting for its dependencies','[]',11799488630.63599205,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('fea68083-1dff-4a74-9928-359a40a41da5',NULL,NULL,'{}','leasehold:merge','{"task": "0b10e4b4-fd2d-4284-848b-4f0d788842bc", "name": "typo", "base_branch": "main", "limit": "merge:main:9e58ddf5", "is_revert": false, "is_restored": false, "accepted": "; ", "repairs": 0, "obstacle": ""}','queued',NULL,NULL,0,1799488630.8654091357,NULL,NULL,1799488630.8654091357,NULL,NULL,NULL,NULL,11799488630.865409851,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:merge:main:9e58ddf5", "leasehold:option:merge", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('420a4e99-3255-4d6c-8ea5-e0cfbab8c084',NULL,NULL,'{}','claude','{"prompt": "once more"}','queued',NULL,NULL,0,1799488630.9983229637,NULL,NULL,1799488630.9983229637,NULL,NULL,NULL,NULL,11799488630.99832344,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:claude", "leasehold:agents", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('509d6fa1-d43a-48f7-a997-809ad68478ad',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}','queued',NULL,NULL,0,1799488631.0379347801,NULL,NULL,1799488631.0379347801,NULL,NULL,NULL,NULL,11799488631.037935256,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:batch:pending:ae451561", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('efb98f5c-ff01-4ac4-acaf-4e7af909c595',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}','queued',NULL,NULL,0,1799488631.0379347801,NULL,NULL,1799488631.0379347801,NULL,NULL,NULL,NULL,11799488631.037935256,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:batch:pending:ae451561", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('6ce4fe1d-9ea9-4ae7-97d5-febfea187c22',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$SHAPE\" = round ]"]}','queued',NULL,NULL,0,1799488631.1434593201,NULL,NULL,1799488631.1434593201,NULL,NULL,NULL,NULL,11799488631.14345932,NULL,NULL,NULL,0,'["leasehold:permitted", "leasehold:env"]','host',NULL,NULL);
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
INSERT INTO status_transitions VALUES('01a2f9e1570b76bf9091bf9520285d0e','schedule_run','b235a4cb-9771-449f-8236-b34ebf55dad2','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488624.3952562808,'{}');
INSERT INTO status_transitions VALUES('01a2f9e1573474d9bca793b9bf1ad7fa','schedule_run','b235a4cb-9771-449f-8236-b34ebf55dad2','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488624.4362812042,'{}');
INSERT INTO status_transitions VALUES('01a2f9e159a5700da54148fc30d3fb12','schedule_run','e4cadb88-25e7-4970-a3f5-4540e4b84624','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488625.0610339641,'{}');
INSERT INTO status_transitions VALUES('01a2f9e159de73ee9e28ce5357bb429e','schedule_run','9ab091f5-d447-4a83-aedb-44fd8af131f7','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488625.1189844608,'{}');
INSERT INTO status_transitions VALUES('01a2f9e159df756494ee827b7c017caf','schedule_run','91c57418-df44-43a9-8018-55589c40bbc6','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488625.1190679072,'{}');
INSERT INTO status_transitions VALUES('01a2f9e159e8714c82b9c7252c54d557','schedule_run','e4cadb88-25e7-4970-a3f5-4540e4b84624','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488625.1282241344,'{}');
INSERT INTO status_transitions VALUES('01a2f9e159ff76e8b84a3a13b2c180d9','schedule_run','9ab091f5-d447-4a83-aedb-44fd8af131f7','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488625.1516525745,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15a0a77febf85315df9e1915a','schedule_run','91c57418-df44-43a9-8018-55589c40bbc6','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488625.1625127792,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15a26731b926281dea82a2784','schedule_run','e20c4947-30e1-49af-b264-f93dbcfc4130','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488625.1904556751,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15a51746da50fd50ade000144','schedule_run','e20c4947-30e1-49af-b264-f93dbcfc4130','running','failed','run.failed.exit_nonzero','exit code 7','[]','system','task_worker',1799488625.2330055237,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15a66703ab5268a9875f3cf58','schedule_run','450ee890-d2fd-4ea4-8d30-db7529220983','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488625.2543735504,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15a7a7230ad13acf18e2647d5','dispatch','01a2f9e15a51746da50fd50ade000144','pending','delivering','dispatch.delivering.attempt','attempt 1 of 12 by d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488625.2749779224,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15a8476339c1fb72e006971e7','schedule_run','450ee890-d2fd-4ea4-8d30-db7529220983','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488625.2840905189,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15aa57760b6d4630b3e0092ab','dispatch','01a2f9e15a51746da50fd50ade000144','delivering','delivered','dispatch.delivered.transport_ok','the receiver accepted it','[]','system','d6c5caab:cd9b6011',1799488625.3175797462,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15aad704e8e53dc7c78baacbf','dispatch','01a2f9e15a8476339c1fb72e006971e7','pending','delivering','dispatch.delivering.attempt','attempt 1 of 1 by d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488625.3251454829,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15ab773019b55126ecc80107f','dispatch','01a2f9e15a8476339c1fb72e006971e7','delivering','dead_letter','dispatch.dead_letter.max_attempts','exit code 1','[]','system','d6c5caab:cd9b6011',1799488625.3357079029,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15ab97635b9b67a9c14243930','schedule_run','9d327491-7594-4953-9733-676d1fceef7f','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488625.3379735947,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15ad6768aa206b64a0ecf287e','schedule_run','9d327491-7594-4953-9733-676d1fceef7f','running','failed','run.failed.exit_nonzero','exit code -9','[]','system','task_worker',1799488625.3660464286,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15b077467b616ee3c9425d23f','schedule_run','66a29a80-ad72-4412-8987-4e0d5c0a27c8','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488625.4152796268,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15b077467b616ee3df95a30a6','schedule_run','ff668ef3-5cbe-433a-98f9-f42967ed3357','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488625.4153516292,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15b3a7604b6bc4b6b7cccfbf1','schedule_run','66a29a80-ad72-4412-8987-4e0d5c0a27c8','running','retry_wait','run.retry_wait.backoff','failure 1 of 3 (exit code 1): next attempt in 0.0 s','[]','system','task_worker',1799488625.4666295051,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15b57744b98e4d3fba1d60313','schedule_run','66a29a80-ad72-4412-8987-4e0d5c0a27c8','retry_wait','queued','run.queued.retry_due','backoff elapsed','[]','system','task_worker',1799488625.4953637123,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15b7374a6886bc17e787901c7','schedule_run','66a29a80-ad72-4412-8987-4e0d5c0a27c8','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488625.5239708423,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15b74711a8daa596675bd764e','schedule_run','b986fb52-3545-4c55-afa3-d2f04a44dd33','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488625.5240466594,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15b7e73fdb42684fddccf8ae2','schedule_run','ff668ef3-5cbe-433a-98f9-f42967ed3357','running','timed_out','run.timed_out.deadline','the task took longer than its 0.1 s','[]','system','task_worker',1799488625.5343008041,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15bac74df9a932d318b25a5a0','schedule_run','66a29a80-ad72-4412-8987-4e0d5c0a27c8','running','retry_wait','run.retry_wait.backoff','failure 2 of 3 (exit code 1): next attempt in 0.0 s','[]','system','task_worker',1799488625.5801184177,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15bd3724c9cc344ec0ed31d7c','schedule_run','66a29a80-ad72-4412-8987-4e0d5c0a27c8','retry_wait','queued','run.queued.retry_due','backoff elapsed','[]','system','task_worker',1799488625.6195654868,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15be97673986f117a69c96e7f','schedule_run','b986fb52-3545-4c55-afa3-d2f04a44dd33','running','failed','run.failed.contract_unmet','exit code 0, but the contract is not met: the check "false" ended with exit code 1','[]','system','task_worker',1799488625.6414666176,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15bf571acb859372cbc2f7820','schedule_run','66a29a80-ad72-4412-8987-4e0d5c0a27c8','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488625.6536798477,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15c247436b964c4b706d7e3d1','schedule_run','66a29a80-ad72-4412-8987-4e0d5c0a27c8','running','failed','run.failed.exit_nonzero','exit code 1','[]','system','task_worker',1799488625.7001583575,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15c427705b4f4def0dadcaaa8','schedule_run','dd05d0df-337c-4ef3-871f-3b4b02d98012','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488625.7305538653,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15ca875d2ba6a78c607fc3a2b','schedule_run','dd05d0df-337c-4ef3-871f-3b4b02d98012','running','failed','run.failed.exit_nonzero','step 2: exit code 1','[]','system','task_worker',1799488625.832266569,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15cd777c7a95b68251b8ebc1c','schedule_run','75c3e2e2-7b36-4302-9490-1d1303aa00f4','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488625.8796203136,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15da671b49a560ac9820958c6','schedule_run','75c3e2e2-7b36-4302-9490-1d1303aa00f4','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488626.0869231224,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15dd671d080f518b1792f4b7f','schedule_run','0b10e4b4-fd2d-4284-848b-4f0d788842bc','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488626.1345744133,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15eb572e1b183417f75ce4da2','schedule_run','014dcb55-5724-49d4-8872-e869f7d4daab','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488626.357742548,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15f617588855ef819745fe097','schedule_run','2e5b8bfb-2656-408a-8f69-137c8bf39dfd','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488626.5290131569,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15f617588855ef81a59afcba4','schedule_run','b8320ac3-e670-4d48-8346-3231548048da','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488626.5290739536,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15fa9773b9986e9e8e66048c8','schedule_run','71738726-506f-41a1-b510-40a7f635de7b','queued','skipped','run.skipped.expired','expired before it started','[]','system','task_worker',1799488626.6018631458,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15fc57051963ccc125cd57d75','schedule_run','2e5b8bfb-2656-408a-8f69-137c8bf39dfd','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488626.6295545101,'{}');
INSERT INTO status_transitions VALUES('01a2f9e15fe472e8a0371693e56f7c08','schedule_run','b8320ac3-e670-4d48-8346-3231548048da','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488626.6603913306,'{}');
INSERT INTO status_transitions VALUES('01a2f9e1615975b789199b1d2504a620','schedule_run','0a8c2d3e-6031-4c2b-b5a2-7b3cad8e67b2','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488627.0338499546,'{}');
INSERT INTO status_transitions VALUES('01a2f9e1630a701fb13cdf9ef79007c3','schedule_run','014dcb55-5724-49d4-8872-e869f7d4daab','running','failed','run.failed.exit_nonzero','exit code 1','[]','system','task_worker',1799488627.4661695957,'{}');
INSERT INTO status_transitions VALUES('01a2f9e16314769aacf5802ebfe64388','schedule_run','0b10e4b4-fd2d-4284-848b-4f0d788842bc','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488627.4760119915,'{}');
INSERT INTO status_transitions VALUES('01a2f9e164ff735caf0f71d97fbda8dc','schedule_run','0a8c2d3e-6031-4c2b-b5a2-7b3cad8e67b2','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488627.9673147201,'{}');
INSERT INTO status_transitions VALUES('01a2f9e1651b709794af4b78229cdbc4','schedule_run','cf0fad43-f66c-40f2-ad66-09dd8b7e83cf','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488627.9954180717,'{}');
INSERT INTO status_transitions VALUES('01a2f9e166f9725ea8185cbe6b5f6519','schedule_run','cf0fad43-f66c-40f2-ad66-09dd8b7e83cf','running','completed','run.completed.ok','merged into leasehold-merged/main; check passed','[]','system','task_worker',1799488628.4739515782,'{}');
INSERT INTO status_transitions VALUES('01a2f9e167e073fdad1a42e5e85ae2a0','schedule_run','35900a5a-d446-4b5a-af62-a6d3b43c0155','queued','cancelled','run.cancelled.orchestrator','task application cancelled before lease','[]','operator','user-a@host-a',1799488628.7043001651,'{}');
INSERT INTO status_transitions VALUES('01a2f9e16d5d7051af76c4b65a4eecb5','schedule_run','5ca2bd95-95a0-4773-8878-db443e94f78f','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488630.1099140644,'{}');
INSERT INTO status_transitions VALUES('01a2f9e16d7875d7a2842696c1ddba25','schedule_run','5ca2bd95-95a0-4773-8878-db443e94f78f','running','failed','run.failed.exit_nonzero','exit code -9','[]','system','task_worker',1799488630.1368858814,'{}');
INSERT INTO status_transitions VALUES('01a2f9e16dfe713cbc7c8c5b1ac9af91','schedule_run','e9e9576a-d47e-4153-8e5e-59e5a4d4cfa1','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488630.2701189517,'{}');
INSERT INTO status_transitions VALUES('01a2f9e16e1f73ae9ed45e9d552fd124','schedule_run','e9e9576a-d47e-4153-8e5e-59e5a4d4cfa1','running','retry_wait','run.retry_wait.backoff','failure 1 of 2 (exit code 1): next attempt in 8625162.0 s','[]','system','task_worker',1799488630.303429842,'{}');
INSERT INTO status_transitions VALUES('01a2f9e16eb4779c865c097a10379532','schedule_run','895c7f8b-cbf7-4bda-8a86-132c6884a8de','queued','running','run.started.ok','claimed by host worker d6c5caab:cd9b6011','[]','system','d6c5caab:cd9b6011',1799488630.4520919322,'{}');
INSERT INTO status_transitions VALUES('01a2f9e16efa7683a092924d65ce23ef','schedule_run','65d13497-860d-41d4-a300-63719bf85b14','queued','waiting_dependency','run.waiting_dependency.not_before','waiting for its start time','[]','operator','user-a@host-a',1799488630.5211751461,'{}');
INSERT INTO status_transitions VALUES('01a2f9e16f6c74399d743e21b09fe28a','schedule_run','b9b1a05a-663a-4eb7-8581-f8189b090274','queued','waiting_dependency','run.waiting_dependency.tasks','waiting for its dependencies','[]','operator','user-a@host-a',1799488630.6359925269,'{}');
CREATE TABLE workers (
  worker_id               TEXT NOT NULL PRIMARY KEY,
  advertised_capabilities JSON NOT NULL DEFAULT '[]',
  execution_targets       JSON NOT NULL DEFAULT '[]',
  last_heartbeat_at       REAL NOT NULL,
  leased_run_id           TEXT REFERENCES schedule_runs(id)
);
INSERT INTO workers VALUES('d6c5caab:cd9b6011','["leasehold", "leasehold:formats", "leasehold:batches", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:metric", "leasehold:option:network", "leasehold:option:no_prepare", "leasehold:option:output_file", "leasehold:option:repair", "leasehold:option:resumes", "leasehold:permitted", "leasehold:env", "leasehold:agents", "leasehold:worktrees", "leasehold:quotas", "leasehold:studio:d6c5caab"]','["host"]',1799488624.3457303046,NULL);
CREATE TABLE schema_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO schema_meta VALUES('version','4');
INSERT INTO schema_meta VALUES('lineage','lionagi');
INSERT INTO schema_meta VALUES('created_at','1799488624');
CREATE TABLE leasehold_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO leasehold_meta VALUES('store_id','a8fe81c3325b67edc7352deffbd19d29');
INSERT INTO leasehold_meta VALUES('created_at','1799488624');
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
INSERT INTO leasehold_tasks VALUES('e4cadb88-25e7-4970-a3f5-4540e4b84624','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('9ab091f5-d447-4a83-aedb-44fd8af131f7','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'build',1799488625.0655856133,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('91c57418-df44-43a9-8018-55589c40bbc6','{"env": {"COLOUR": "***91c57418-df44-43a9-8018-55589c40bbc6:2e4f8ee0"}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('e20c4947-30e1-49af-b264-f93dbcfc4130','{"notify": {"to": "command:tell", "attempts": 12}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('450ee890-d2fd-4ea4-8d30-db7529220983','{"notify": {"to": "command:false", "attempts": 1}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('9d327491-7594-4953-9733-676d1fceef7f','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('66a29a80-ad72-4412-8987-4e0d5c0a27c8','{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0}}',NULL,NULL,NULL,NULL,NULL,0,3,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('ff668ef3-5cbe-433a-98f9-f42967ed3357','{"timeout": 0.1}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('b986fb52-3545-4c55-afa3-d2f04a44dd33','{"contract": {"check": {"argv": ["false"], "timeout": 60.0}}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('71738726-506f-41a1-b510-40a7f635de7b','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,1799488626.5278811454,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('35900a5a-d446-4b5a-af62-a6d3b43c0155','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('dd05d0df-337c-4ef3-871f-3b4b02d98012','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('75c3e2e2-7b36-4302-9490-1d1303aa00f4','{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit"}, "snapshot": "/fixture/state/environments/e39114060f7626c6375a5d17411ea68f/01a2f9e15ca4750a8f617ff953dbd903"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('0b10e4b4-fd2d-4284-848b-4f0d788842bc','{"cwd": "/fixture/shop", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "6cc5da55a6fec354d9158f20250a2b8367e9b10f", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/e39114060f7626c6375a5d17411ea68f/01a2f9e15d6e744fa183f8d0c350149a"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'typo',1799488626.1021914481,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('014dcb55-5724-49d4-8872-e869f7d4daab','{"cwd": "/fixture/shop", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "6cc5da55a6fec354d9158f20250a2b8367e9b10f", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/e39114060f7626c6375a5d17411ea68f/01a2f9e15e2a7592accb9c69acb705d3"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,'boot-a:fe00:10010992',1799492226.7632513046,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('2e5b8bfb-2656-408a-8f69-137c8bf39dfd','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/e39114060f7626c6375a5d17411ea68f/01a2f9e15f05773898856ce285cd9612", "batch": "88ddfac2-6ae8-4edb-94ce-01ad133a249d", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'sweep.1',1799488626.4498362541,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('b8320ac3-e670-4d48-8346-3231548048da','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/e39114060f7626c6375a5d17411ea68f/01a2f9e15f05773898856ce285cd9612", "batch": "88ddfac2-6ae8-4edb-94ce-01ad133a249d", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'sweep.2',1799488626.4498362541,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('0a8c2d3e-6031-4c2b-b5a2-7b3cad8e67b2','{"cwd": "/fixture/site", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "020bac749c56b0ef8c6a3dab81ccb89345938bf4", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/e39114060f7626c6375a5d17411ea68f/01a2f9e1609a778db3a68dd488fd5b61", "merge": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'title',1799488626.9621586799,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('cf0fad43-f66c-40f2-ad66-09dd8b7e83cf','{"cwd": "/fixture/site", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "020bac749c56b0ef8c6a3dab81ccb89345938bf4", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/e39114060f7626c6375a5d17411ea68f/01a2f9e1609a778db3a68dd488fd5b61", "merge": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'merge:title',1799488627.9668431282,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('5ca2bd95-95a0-4773-8878-db443e94f78f','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('e9e9576a-d47e-4153-8e5e-59e5a4d4cfa1','{"retry": {"max_failures": 2, "base": 25920000.0, "cap": 25920000.0}}',NULL,NULL,NULL,NULL,NULL,0,1,1808113792.2849345206,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('895c7f8b-cbf7-4bda-8a86-132c6884a8de','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('65d13497-860d-41d4-a300-63719bf85b14','{}',NULL,NULL,NULL,NULL,NULL,0,0,2663402230.5071005821,NULL,NULL,NULL,NULL,NULL,2663402230.5071005821,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('a22f8acf-8a1c-4003-82bd-e17799925018','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('42b23b51-ff5c-4858-a301-766fc7d64e12','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('936a93b3-2066-4fa0-a2ee-e777fd6f049c','{"env": {"COLOUR": "***936a93b3-2066-4fa0-a2ee-e777fd6f049c:39f78beb"}, "timeout": 3600.0}','{"COLOUR": "blue"}',NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('b9b1a05a-663a-4eb7-8581-f8189b090274','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('fea68083-1dff-4a74-9928-359a40a41da5','{"cwd": "/fixture/shop", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "6cc5da55a6fec354d9158f20250a2b8367e9b10f", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/e39114060f7626c6375a5d17411ea68f/01a2f9e1704e724ca6db92435829d58c", "merge": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'merge:typo',1799488630.8654091357,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('420a4e99-3255-4d6c-8ea5-e0cfbab8c084','{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit", "reply_to": "75c3e2e2-7b36-4302-9490-1d1303aa00f4"}, "snapshot": "/fixture/state/environments/e39114060f7626c6375a5d17411ea68f/01a2f9e170d37539bb081175f6a6dbcc"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'again',1799488630.9983229637,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('509d6fa1-d43a-48f7-a997-809ad68478ad','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/e39114060f7626c6375a5d17411ea68f/01a2f9e170fc7421830dfbba3f2601e2", "batch": "ae451561-095a-4d96-8cc7-80f7e679a990", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'pending.1',1799488631.0379347801,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('efb98f5c-ff01-4ac4-acaf-4e7af909c595','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/e39114060f7626c6375a5d17411ea68f/01a2f9e170fc7421830dfbba3f2601e2", "batch": "ae451561-095a-4d96-8cc7-80f7e679a990", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'pending.2',1799488631.0379347801,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('6ce4fe1d-9ea9-4ae7-97d5-febfea187c22','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/e39114060f7626c6375a5d17411ea68f/01a2f9e1716477c0855af18ebead842f"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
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
INSERT INTO leasehold_steps VALUES('b986fb52-3545-4c55-afa3-d2f04a44dd33',1001,NULL,'check',1,1799488625.6075305938,1799488625.6075305938,1,'the check "false" ended with exit code 1');
INSERT INTO leasehold_steps VALUES('dd05d0df-337c-4ef3-871f-3b4b02d98012',1,NULL,'command',1,1799488625.7607586383,1799488625.7796247005,0,NULL);
INSERT INTO leasehold_steps VALUES('dd05d0df-337c-4ef3-871f-3b4b02d98012',2,NULL,'command',1,1799488625.7796621322,1799488625.8007993698,1,NULL);
CREATE TABLE leasehold_keys (
  "key"        TEXT NOT NULL PRIMARY KEY,
  payload_hash TEXT NOT NULL,
  task_id      TEXT NOT NULL,
  created_at   REAL NOT NULL
);
INSERT INTO leasehold_keys VALUES('gone:1','1d36b34a046fa389714a23006eb24618998ee91d857642d995a1d771445919ec','b235a4cb-9771-449f-8236-b34ebf55dad2',1799488624.2387628555);
INSERT INTO leasehold_keys VALUES('nightly:1','522bc436ddaf7d56839b145a7355c5ac8d4b2dbaf69b73211d3579d20b016153','e4cadb88-25e7-4970-a3f5-4540e4b84624',1799488625.0186762809);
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
INSERT INTO leasehold_pauses VALUES('kind','agent',1799488624.7784128189,'operator','user-a@host-a',NULL);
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
INSERT INTO leasehold_workers VALUES('d6c5caab:cd9b6011','["claude", "codex", "command", "gemini", "workflow"]','["claude", "false", "sh", "sleep", "tell", "true"]',10.0,'boot-a:fe00:10010992',NULL,NULL,4,NULL,'host-a','0.5.0',NULL,NULL);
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
INSERT INTO dispatch_outbox VALUES('01a2f9e15a51746da50fd50ade000144','leasehold.task_ended','command:tell','{"type": "leasehold.task_ended", "event": "01a2f9e15a51746da50fd50ade000144", "timestamp": "2027-01-09T09:57:05.233Z", "data": {"task_id": "e20c4947-30e1-49af-b264-f93dbcfc4130", "kind": "command", "status": "failed", "reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "created_at": 1799488625.131639, "ended_at": 1799488625.2330055, "run_id": "e20c4947-30e1-49af-b264-f93dbcfc4130", "name": null, "needs_attention": true, "branch": null, "diffstat": null}, "title": "Task e20c4947 failed", "text": "Task e20c4947 failed after 42 ms: exit code 7."}','leasehold.task_ended:e20c4947-30e1-49af-b264-f93dbcfc4130','delivered',1,12,11799488640.274978637,0,NULL,NULL,'e20c4947-30e1-49af-b264-f93dbcfc4130',NULL,1799488625.2330055237,NULL,1799488625.3175797462);
INSERT INTO dispatch_outbox VALUES('01a2f9e15a8476339c1fb72e006971e7','leasehold.task_ended','command:false','{"type": "leasehold.task_ended", "event": "01a2f9e15a8476339c1fb72e006971e7", "timestamp": "2027-01-09T09:57:05.284Z", "data": {"task_id": "450ee890-d2fd-4ea4-8d30-db7529220983", "kind": "command", "status": "completed", "reason_code": "run.completed.ok", "exit_code": 0, "attempts": 1, "created_at": 1799488625.21913, "ended_at": 1799488625.2840905, "run_id": "450ee890-d2fd-4ea4-8d30-db7529220983", "name": null, "needs_attention": false, "branch": null, "diffstat": null}, "title": "Task 450ee890 completed", "text": "Task 450ee890 completed in 29 ms."}','leasehold.task_ended:450ee890-d2fd-4ea4-8d30-db7529220983','dead_letter',1,1,11799488640.325145721,0,NULL,NULL,'450ee890-d2fd-4ea4-8d30-db7529220983','exit code 1',1799488625.2840905189,NULL,1799488625.3357079029);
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
INSERT INTO leasehold_events VALUES(1,0,1799488624.2387628555,'b235a4cb-9771-449f-8236-b34ebf55dad2','queued',NULL);
INSERT INTO leasehold_events VALUES(2,0,1799488624.3952562808,'b235a4cb-9771-449f-8236-b34ebf55dad2',NULL,'01a2f9e1570b76bf9091bf9520285d0e');
INSERT INTO leasehold_events VALUES(3,0,1799488624.4362812042,'b235a4cb-9771-449f-8236-b34ebf55dad2',NULL,'01a2f9e1573474d9bca793b9bf1ad7fa');
INSERT INTO leasehold_events VALUES(4,0,1799488625.0186762809,'e4cadb88-25e7-4970-a3f5-4540e4b84624','queued',NULL);
INSERT INTO leasehold_events VALUES(5,0,1799488625.0655856133,'9ab091f5-d447-4a83-aedb-44fd8af131f7','queued',NULL);
INSERT INTO leasehold_events VALUES(6,0,1799488625.0610339641,'e4cadb88-25e7-4970-a3f5-4540e4b84624',NULL,'01a2f9e159a5700da54148fc30d3fb12');
INSERT INTO leasehold_events VALUES(7,0,1799488625.0908281803,'91c57418-df44-43a9-8018-55589c40bbc6','queued',NULL);
INSERT INTO leasehold_events VALUES(8,0,1799488625.1189844608,'9ab091f5-d447-4a83-aedb-44fd8af131f7',NULL,'01a2f9e159de73ee9e28ce5357bb429e');
INSERT INTO leasehold_events VALUES(9,0,1799488625.1190679072,'91c57418-df44-43a9-8018-55589c40bbc6',NULL,'01a2f9e159df756494ee827b7c017caf');
INSERT INTO leasehold_events VALUES(10,0,1799488625.1316390037,'e20c4947-30e1-49af-b264-f93dbcfc4130','queued',NULL);
INSERT INTO leasehold_events VALUES(11,0,1799488625.1282241344,'e4cadb88-25e7-4970-a3f5-4540e4b84624',NULL,'01a2f9e159e8714c82b9c7252c54d557');
INSERT INTO leasehold_events VALUES(12,0,1799488625.1516525745,'9ab091f5-d447-4a83-aedb-44fd8af131f7',NULL,'01a2f9e159ff76e8b84a3a13b2c180d9');
INSERT INTO leasehold_events VALUES(13,0,1799488625.1625127792,'91c57418-df44-43a9-8018-55589c40bbc6',NULL,'01a2f9e15a0a77febf85315df9e1915a');
INSERT INTO leasehold_events VALUES(14,0,1799488625.1904556751,'e20c4947-30e1-49af-b264-f93dbcfc4130',NULL,'01a2f9e15a26731b926281dea82a2784');
INSERT INTO leasehold_events VALUES(15,0,1799488625.2191300392,'450ee890-d2fd-4ea4-8d30-db7529220983','queued',NULL);
INSERT INTO leasehold_events VALUES(16,0,1799488625.2330055237,'e20c4947-30e1-49af-b264-f93dbcfc4130',NULL,'01a2f9e15a51746da50fd50ade000144');
INSERT INTO leasehold_events VALUES(17,0,1799488625.2543735504,'450ee890-d2fd-4ea4-8d30-db7529220983',NULL,'01a2f9e15a66703ab5268a9875f3cf58');
INSERT INTO leasehold_events VALUES(18,0,1799488625.2840905189,'450ee890-d2fd-4ea4-8d30-db7529220983',NULL,'01a2f9e15a8476339c1fb72e006971e7');
INSERT INTO leasehold_events VALUES(19,0,1799488625.2942595482,'9d327491-7594-4953-9733-676d1fceef7f','queued',NULL);
INSERT INTO leasehold_events VALUES(20,0,1799488625.3379735947,'9d327491-7594-4953-9733-676d1fceef7f',NULL,'01a2f9e15ab97635b9b67a9c14243930');
INSERT INTO leasehold_events VALUES(21,0,1799488625.362401247,'66a29a80-ad72-4412-8987-4e0d5c0a27c8','queued',NULL);
INSERT INTO leasehold_events VALUES(22,0,1799488625.3660464286,'9d327491-7594-4953-9733-676d1fceef7f',NULL,'01a2f9e15ad6768aa206b64a0ecf287e');
INSERT INTO leasehold_events VALUES(23,0,1799488625.4028794765,'ff668ef3-5cbe-433a-98f9-f42967ed3357','queued',NULL);
INSERT INTO leasehold_events VALUES(24,0,1799488625.4152796268,'66a29a80-ad72-4412-8987-4e0d5c0a27c8',NULL,'01a2f9e15b077467b616ee3c9425d23f');
INSERT INTO leasehold_events VALUES(25,0,1799488625.4153516292,'ff668ef3-5cbe-433a-98f9-f42967ed3357',NULL,'01a2f9e15b077467b616ee3df95a30a6');
INSERT INTO leasehold_events VALUES(26,0,1799488625.4666295051,'66a29a80-ad72-4412-8987-4e0d5c0a27c8',NULL,'01a2f9e15b3a7604b6bc4b6b7cccfbf1');
INSERT INTO leasehold_events VALUES(27,0,1799488625.491122961,'b986fb52-3545-4c55-afa3-d2f04a44dd33','queued',NULL);
INSERT INTO leasehold_events VALUES(28,0,1799488625.4953637123,'66a29a80-ad72-4412-8987-4e0d5c0a27c8',NULL,'01a2f9e15b57744b98e4d3fba1d60313');
INSERT INTO leasehold_events VALUES(29,0,1799488625.5239708423,'66a29a80-ad72-4412-8987-4e0d5c0a27c8',NULL,'01a2f9e15b7374a6886bc17e787901c7');
INSERT INTO leasehold_events VALUES(30,0,1799488625.5240466594,'b986fb52-3545-4c55-afa3-d2f04a44dd33',NULL,'01a2f9e15b74711a8daa596675bd764e');
INSERT INTO leasehold_events VALUES(31,0,1799488625.5343008041,'ff668ef3-5cbe-433a-98f9-f42967ed3357',NULL,'01a2f9e15b7e73fdb42684fddccf8ae2');
INSERT INTO leasehold_events VALUES(32,0,1799488625.5647006035,'71738726-506f-41a1-b510-40a7f635de7b','queued',NULL);
INSERT INTO leasehold_events VALUES(33,0,1799488625.5801184177,'66a29a80-ad72-4412-8987-4e0d5c0a27c8',NULL,'01a2f9e15bac74df9a932d318b25a5a0');
INSERT INTO leasehold_events VALUES(34,0,1799488625.6195654868,'66a29a80-ad72-4412-8987-4e0d5c0a27c8',NULL,'01a2f9e15bd3724c9cc344ec0ed31d7c');
INSERT INTO leasehold_events VALUES(35,0,1799488625.6414666176,'b986fb52-3545-4c55-afa3-d2f04a44dd33',NULL,'01a2f9e15be97673986f117a69c96e7f');
INSERT INTO leasehold_events VALUES(36,0,1799488625.6447918415,'35900a5a-d446-4b5a-af62-a6d3b43c0155','queued',NULL);
INSERT INTO leasehold_events VALUES(37,0,1799488625.6536798477,'66a29a80-ad72-4412-8987-4e0d5c0a27c8',NULL,'01a2f9e15bf571acb859372cbc2f7820');
INSERT INTO leasehold_events VALUES(38,0,1799488625.7001583575,'66a29a80-ad72-4412-8987-4e0d5c0a27c8',NULL,'01a2f9e15c247436b964c4b706d7e3d1');
INSERT INTO leasehold_events VALUES(39,0,1799488625.7180597782,'dd05d0df-337c-4ef3-871f-3b4b02d98012','queued',NULL);
INSERT INTO leasehold_events VALUES(40,0,1799488625.7305538653,'dd05d0df-337c-4ef3-871f-3b4b02d98012',NULL,'01a2f9e15c427705b4f4def0dadcaaa8');
INSERT INTO leasehold_events VALUES(41,0,1799488625.832266569,'dd05d0df-337c-4ef3-871f-3b4b02d98012',NULL,'01a2f9e15ca875d2ba6a78c607fc3a2b');
INSERT INTO leasehold_events VALUES(42,0,1799488625.8607413768,'75c3e2e2-7b36-4302-9490-1d1303aa00f4','queued',NULL);
INSERT INTO leasehold_events VALUES(43,0,1799488625.8796203136,'75c3e2e2-7b36-4302-9490-1d1303aa00f4',NULL,'01a2f9e15cd777c7a95b68251b8ebc1c');
INSERT INTO leasehold_events VALUES(44,0,1799488626.0869231224,'75c3e2e2-7b36-4302-9490-1d1303aa00f4',NULL,'01a2f9e15da671b49a560ac9820958c6');
INSERT INTO leasehold_events VALUES(45,0,1799488626.1021914481,'0b10e4b4-fd2d-4284-848b-4f0d788842bc','queued',NULL);
INSERT INTO leasehold_events VALUES(46,0,1799488626.1345744133,'0b10e4b4-fd2d-4284-848b-4f0d788842bc',NULL,'01a2f9e15dd671d080f518b1792f4b7f');
INSERT INTO leasehold_events VALUES(47,0,1799488626.2872495651,'014dcb55-5724-49d4-8872-e869f7d4daab','queued',NULL);
INSERT INTO leasehold_events VALUES(48,0,1799488626.357742548,'014dcb55-5724-49d4-8872-e869f7d4daab',NULL,'01a2f9e15eb572e1b183417f75ce4da2');
INSERT INTO leasehold_events VALUES(49,0,1799488626.4498362541,'2e5b8bfb-2656-408a-8f69-137c8bf39dfd','queued',NULL);
INSERT INTO leasehold_events VALUES(50,0,1799488626.4498362541,'b8320ac3-e670-4d48-8346-3231548048da','queued',NULL);
INSERT INTO leasehold_events VALUES(51,0,1799488626.5290131569,'2e5b8bfb-2656-408a-8f69-137c8bf39dfd',NULL,'01a2f9e15f617588855ef819745fe097');
INSERT INTO leasehold_events VALUES(52,0,1799488626.5290739536,'b8320ac3-e670-4d48-8346-3231548048da',NULL,'01a2f9e15f617588855ef81a59afcba4');
INSERT INTO leasehold_events VALUES(53,0,1799488626.6018631458,'71738726-506f-41a1-b510-40a7f635de7b',NULL,'01a2f9e15fa9773b9986e9e8e66048c8');
INSERT INTO leasehold_events VALUES(54,0,1799488626.6295545101,'2e5b8bfb-2656-408a-8f69-137c8bf39dfd',NULL,'01a2f9e15fc57051963ccc125cd57d75');
INSERT INTO leasehold_events VALUES(55,0,1799488626.6603913306,'b8320ac3-e670-4d48-8346-3231548048da',NULL,'01a2f9e15fe472e8a0371693e56f7c08');
INSERT INTO leasehold_events VALUES(56,0,1799488626.9621586799,'0a8c2d3e-6031-4c2b-b5a2-7b3cad8e67b2','queued',NULL);
INSERT INTO leasehold_events VALUES(57,0,1799488627.0338499546,'0a8c2d3e-6031-4c2b-b5a2-7b3cad8e67b2',NULL,'01a2f9e1615975b789199b1d2504a620');
INSERT INTO leasehold_events VALUES(58,0,1799488627.4661695957,'014dcb55-5724-49d4-8872-e869f7d4daab',NULL,'01a2f9e1630a701fb13cdf9ef79007c3');
INSERT INTO leasehold_events VALUES(59,0,1799488627.4760119915,'0b10e4b4-fd2d-4284-848b-4f0d788842bc',NULL,'01a2f9e16314769aacf5802ebfe64388');
INSERT INTO leasehold_events VALUES(60,0,1799488627.9673147201,'0a8c2d3e-6031-4c2b-b5a2-7b3cad8e67b2',NULL,'01a2f9e164ff735caf0f71d97fbda8dc');
INSERT INTO leasehold_events VALUES(61,0,1799488627.9668431282,'cf0fad43-f66c-40f2-ad66-09dd8b7e83cf','queued',NULL);
INSERT INTO leasehold_events VALUES(62,0,1799488627.9954180717,'cf0fad43-f66c-40f2-ad66-09dd8b7e83cf',NULL,'01a2f9e1651b709794af4b78229cdbc4');
INSERT INTO leasehold_events VALUES(63,0,1799488628.4739515782,'cf0fad43-f66c-40f2-ad66-09dd8b7e83cf',NULL,'01a2f9e166f9725ea8185cbe6b5f6519');
INSERT INTO leasehold_events VALUES(64,0,1799488628.7043001651,'35900a5a-d446-4b5a-af62-a6d3b43c0155',NULL,'01a2f9e167e073fdad1a42e5e85ae2a0');
INSERT INTO leasehold_events VALUES(65,0,1799488630.083963871,'5ca2bd95-95a0-4773-8878-db443e94f78f','queued',NULL);
INSERT INTO leasehold_events VALUES(66,0,1799488630.1099140644,'5ca2bd95-95a0-4773-8878-db443e94f78f',NULL,'01a2f9e16d5d7051af76c4b65a4eecb5');
INSERT INTO leasehold_events VALUES(67,0,1799488630.1368858814,'5ca2bd95-95a0-4773-8878-db443e94f78f',NULL,'01a2f9e16d7875d7a2842696c1ddba25');
INSERT INTO leasehold_events VALUES(68,0,1799488630.2501628399,'e9e9576a-d47e-4153-8e5e-59e5a4d4cfa1','queued',NULL);
INSERT INTO leasehold_events VALUES(69,0,1799488630.2701189517,'e9e9576a-d47e-4153-8e5e-59e5a4d4cfa1',NULL,'01a2f9e16dfe713cbc7c8c5b1ac9af91');
INSERT INTO leasehold_events VALUES(70,0,1799488630.303429842,'e9e9576a-d47e-4153-8e5e-59e5a4d4cfa1',NULL,'01a2f9e16e1f73ae9ed45e9d552fd124');
INSERT INTO leasehold_events VALUES(71,0,1799488630.4342951774,'895c7f8b-cbf7-4bda-8a86-132c6884a8de','queued',NULL);
INSERT INTO leasehold_events VALUES(72,0,1799488630.4520919322,'895c7f8b-cbf7-4bda-8a86-132c6884a8de',NULL,'01a2f9e16eb4779c865c097a10379532');
INSERT INTO leasehold_events VALUES(73,0,1799488630.5211751461,'65d13497-860d-41d4-a300-63719bf85b14','queued',NULL);
INSERT INTO leasehold_events VALUES(74,0,1799488630.5211751461,'65d13497-860d-41d4-a300-63719bf85b14',NULL,'01a2f9e16efa7683a092924d65ce23ef');
INSERT INTO leasehold_events VALUES(75,0,1799488630.5639817714,'a22f8acf-8a1c-4003-82bd-e17799925018','queued',NULL);
INSERT INTO leasehold_events VALUES(76,0,1799488630.5866236685,'42b23b51-ff5c-4858-a301-766fc7d64e12','queued',NULL);
INSERT INTO leasehold_events VALUES(77,0,1799488630.6101000308,'936a93b3-2066-4fa0-a2ee-e777fd6f049c','queued',NULL);
INSERT INTO leasehold_events VALUES(78,0,1799488630.6359925269,'b9b1a05a-663a-4eb7-8581-f8189b090274','queued',NULL);
INSERT INTO leasehold_events VALUES(79,0,1799488630.6359925269,'b9b1a05a-663a-4eb7-8581-f8189b090274',NULL,'01a2f9e16f6c74399d743e21b09fe28a');
INSERT INTO leasehold_events VALUES(80,0,1799488630.8654091357,'fea68083-1dff-4a74-9928-359a40a41da5','queued',NULL);
INSERT INTO leasehold_events VALUES(81,0,1799488630.9983229637,'420a4e99-3255-4d6c-8ea5-e0cfbab8c084','queued',NULL);
INSERT INTO leasehold_events VALUES(82,0,1799488631.0379347801,'509d6fa1-d43a-48f7-a997-809ad68478ad','queued',NULL);
INSERT INTO leasehold_events VALUES(83,0,1799488631.0379347801,'efb98f5c-ff01-4ac4-acaf-4e7af909c595','queued',NULL);
INSERT INTO leasehold_events VALUES(84,0,1799488631.1434593201,'6ce4fe1d-9ea9-4ae7-97d5-febfea187c22','queued',NULL);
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
INSERT INTO leasehold_limits VALUES('merge:main:9f8a9872',1,NULL,NULL);
INSERT INTO leasehold_limits VALUES('merge:main:9e58ddf5',1,NULL,NULL);
INSERT INTO leasehold_limits VALUES('batch:pending:ae451561',1,NULL,NULL);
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
INSERT INTO leasehold_dependencies VALUES('b9b1a05a-663a-4eb7-8581-f8189b090274','936a93b3-2066-4fa0-a2ee-e777fd6f049c',1,NULL);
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
INSERT INTO leasehold_schedules VALUES('nightly','0 2 * * *','UTC',3600.0,0.0,'skip','{"spec": {"action_kind": "command", "args": {"action_command": "true"}, "execution_target": "host", "required_capabilities": ["leasehold:permitted", "leasehold:env"], "concurrency_key": null, "library_ref": null, "library_content_hash": null}, "settings": {"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/e39114060f7626c6375a5d17411ea68f/01a2f9e158fc724899dbd88da270eb7b"}, "name": "nightly", "priority": 0, "submitter": "user-a@host-a"}',NULL,NULL,1799488624.9025182724,1799546400.0,1799488624.974790573,NULL,NULL,NULL);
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
INSERT INTO leasehold_attempts VALUES('014dcb55-5724-49d4-8872-e869f7d4daab',1,'d6c5caab:cd9b6011',1799488627.4661695957,'task',1,NULL,0,0.024160000000000000919,0.033108999999999999541,35548,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('0a8c2d3e-6031-4c2b-b5a2-7b3cad8e67b2',1,'d6c5caab:cd9b6011',1799488627.9673147201,'task',0,NULL,0,0.050712000000000000132,0.073681999999999997497,37296,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('0b10e4b4-fd2d-4284-848b-4f0d788842bc',1,'d6c5caab:cd9b6011',1799488627.4760119915,'task',0,NULL,0,0.06379600000000000548,0.06862400000000000444,37176,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('2e5b8bfb-2656-408a-8f69-137c8bf39dfd',1,'d6c5caab:cd9b6011',1799488626.6295545101,'task',0,NULL,0,0.0,0.0019880000000000001836,9424,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('450ee890-d2fd-4ea4-8d30-db7529220983',1,'d6c5caab:cd9b6011',1799488625.2840905189,'task',0,NULL,0,0.0019360000000000000038,0.0,9144,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('5ca2bd95-95a0-4773-8878-db443e94f78f',1,'d6c5caab:cd9b6011',1799488630.1368858814,'task',NULL,9,0,0.0022239999999999998485,0.0,9100,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('66a29a80-ad72-4412-8987-4e0d5c0a27c8',1,'d6c5caab:cd9b6011',1799488625.4666295051,'task',1,NULL,0,0.0,0.0031649999999999998447,9144,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('66a29a80-ad72-4412-8987-4e0d5c0a27c8',2,'d6c5caab:cd9b6011',1799488625.5801184177,'task',1,NULL,0,0.0,0.0053039999999999996871,9144,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('66a29a80-ad72-4412-8987-4e0d5c0a27c8',3,'d6c5caab:cd9b6011',1799488625.7001583575,'task',1,NULL,0,0.0020189999999999999613,0.0,9144,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('75c3e2e2-7b36-4302-9490-1d1303aa00f4',1,'d6c5caab:cd9b6011',1799488626.0869231224,'task',0,NULL,0,0.02154800000000000118,0.0024620000000000002125,9464,0,3000,300,0.017999999999999998639);
INSERT INTO leasehold_attempts VALUES('91c57418-df44-43a9-8018-55589c40bbc6',1,'d6c5caab:cd9b6011',1799488625.1625127792,'task',0,NULL,0,0.0018899999999999999699,0.0,9104,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('9ab091f5-d447-4a83-aedb-44fd8af131f7',1,'d6c5caab:cd9b6011',1799488625.1516525745,'task',0,NULL,0,0.0018270000000000000649,0.0,9140,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('9d327491-7594-4953-9733-676d1fceef7f',1,'d6c5caab:cd9b6011',1799488625.3660464286,'task',NULL,9,0,0.0,0.002660000000000000038,9144,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('b8320ac3-e670-4d48-8346-3231548048da',1,'d6c5caab:cd9b6011',1799488626.6603913306,'task',0,NULL,0,0.0,0.0024099999999999998159,9424,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('b986fb52-3545-4c55-afa3-d2f04a44dd33',1,'d6c5caab:cd9b6011',1799488625.6414666176,'task',0,NULL,0,0.015648999999999999716,0.0,38384,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('cf0fad43-f66c-40f2-ad66-09dd8b7e83cf',1,'d6c5caab:cd9b6011',1799488628.4739515782,'task',0,NULL,0,0.073945999999999997842,0.11001900000000000567,37456,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('dd05d0df-337c-4ef3-871f-3b4b02d98012',1,'d6c5caab:cd9b6011',1799488625.832266569,'task',1,NULL,0,0.019879999999999998366,0.010432999999999999565,37012,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('e20c4947-30e1-49af-b264-f93dbcfc4130',1,'d6c5caab:cd9b6011',1799488625.2330055237,'task',7,NULL,0,0.0019680000000000001311,0.0,9144,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('e4cadb88-25e7-4970-a3f5-4540e4b84624',1,'d6c5caab:cd9b6011',1799488625.1282241344,'task',0,NULL,0,0.0,0.0024819999999999998313,9100,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('e9e9576a-d47e-4153-8e5e-59e5a4d4cfa1',1,'d6c5caab:cd9b6011',1799488630.303429842,'task',1,NULL,0,0.0,0.0046899999999999997246,9140,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('ff668ef3-5cbe-433a-98f9-f42967ed3357',1,'d6c5caab:cd9b6011',1799488625.5343008041,'timeout',NULL,15,0,0.0032869999999999999912,0.0,9140,1,NULL,NULL,NULL);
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
INSERT INTO leasehold_agent_runs VALUES('75c3e2e2-7b36-4302-9490-1d1303aa00f4',1,1799488626.0833816527,'claude','894c178f-0ef8-4ab0-9469-a923df4fdecc',replace('The work is done.\n\n- first finding\n- second finding','\n',char(10)),'[]',NULL,0);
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
INSERT INTO leasehold_conversations VALUES('75c3e2e2-7b36-4302-9490-1d1303aa00f4','894c178f-0ef8-4ab0-9469-a923df4fdecc',NULL,'/fixture',3000,300,0.017999999999999998639);
CREATE TABLE leasehold_replies (
  task_id      TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  conversation TEXT NOT NULL
);
INSERT INTO leasehold_replies VALUES('420a4e99-3255-4d6c-8ea5-e0cfbab8c084','75c3e2e2-7b36-4302-9490-1d1303aa00f4');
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
INSERT INTO leasehold_worktrees VALUES('0b10e4b4-fd2d-4284-848b-4f0d788842bc',1,'0b10e4b4-fd2d-4284-848b-4f0d788842bc','d6c5caab','host-a','/fixture/shop','/fixture/state/worktrees/0b10e4b4-63147698','6cc5da55a6fec354d9158f20250a2b8367e9b10f','main','leasehold/typo','7c6bda85dc20e9266b1523a6b8452db579d3605b',1,1,1,1,'removed',NULL,NULL,1799488627.4568707943,'{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "README", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/README b/README\nindex 16984df..41d25f5 100644\n--- a/README\n+++ b/README\n@@ -1 +1 @@\n-teh\n+the\n", "is_truncated": false}');
INSERT INTO leasehold_worktrees VALUES('014dcb55-5724-49d4-8872-e869f7d4daab',1,'014dcb55-5724-49d4-8872-e869f7d4daab','d6c5caab','host-a','/fixture/shop','/fixture/state/worktrees/014dcb55-33abf6c8','6cc5da55a6fec354d9158f20250a2b8367e9b10f','main','leasehold/014dcb55','f3519fe5ff8c40c6a4b74fc2869f061eddce922e',1,1,0,0,'removed',NULL,NULL,1799488627.5114452839,'{"stat": {"files": 1, "insertions": 0, "deletions": 0}, "files": [{"path": "broken", "old_path": null, "insertions": 0, "deletions": 0}], "patch": "diff --git a/broken b/broken\nnew file mode 100644\nindex 0000000..e69de29\n", "is_truncated": false}');
INSERT INTO leasehold_worktrees VALUES('0a8c2d3e-6031-4c2b-b5a2-7b3cad8e67b2',1,'0a8c2d3e-6031-4c2b-b5a2-7b3cad8e67b2','d6c5caab','host-a','/fixture/site','/fixture/state/worktrees/0a8c2d3e-b43ddfee','020bac749c56b0ef8c6a3dab81ccb89345938bf4','main','leasehold/title','44bb09db10534cfa52b5a4f77753165027ed5914',1,1,1,1,'removed',NULL,NULL,1799488627.9460511207,'{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "index", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/index b/index\nindex 5e72f75..2fd89ce 100644\n--- a/index\n+++ b/index\n@@ -1 +1 @@\n-home\n+Home\n", "is_truncated": false}');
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
INSERT INTO leasehold_batches VALUES('88ddfac2-6ae8-4edb-94ce-01ad133a249d','sweep','echo acc 0.{n}','["n"]',1799488626.4498362541,NULL,NULL,NULL,0,0,NULL,0,1799488626.7495281696,'completed','user-a@host-a');
INSERT INTO leasehold_batches VALUES('ae451561-095a-4d96-8cc7-80f7e679a990','pending','echo acc 0.{n}','["n"]',1799488631.0379347801,'batch:pending:ae451561',1,NULL,0,0,NULL,0,NULL,NULL,'user-a@host-a');
CREATE TABLE leasehold_batch_tasks (
  batch_id   TEXT NOT NULL,
  number     INTEGER NOT NULL,
  task_id    TEXT NOT NULL,
  status     TEXT NOT NULL,
  parameters JSON NOT NULL,
  PRIMARY KEY (batch_id, number)
) WITHOUT ROWID;
INSERT INTO leasehold_batch_tasks VALUES('88ddfac2-6ae8-4edb-94ce-01ad133a249d',1,'2e5b8bfb-2656-408a-8f69-137c8bf39dfd','completed','["1"]');
INSERT INTO leasehold_batch_tasks VALUES('88ddfac2-6ae8-4edb-94ce-01ad133a249d',2,'b8320ac3-e670-4d48-8346-3231548048da','completed','["2"]');
INSERT INTO leasehold_batch_tasks VALUES('ae451561-095a-4d96-8cc7-80f7e679a990',1,'509d6fa1-d43a-48f7-a997-809ad68478ad','queued','["1"]');
INSERT INTO leasehold_batch_tasks VALUES('ae451561-095a-4d96-8cc7-80f7e679a990',2,'efb98f5c-ff01-4ac4-acaf-4e7af909c595','queued','["2"]');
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
INSERT INTO leasehold_results VALUES('cf0fad43-f66c-40f2-ad66-09dd8b7e83cf',NULL,'merge:main:9f8a9872',NULL,NULL);
INSERT INTO leasehold_results VALUES('0a8c2d3e-6031-4c2b-b5a2-7b3cad8e67b2','cf0fad43-f66c-40f2-ad66-09dd8b7e83cf',NULL,'dc29e54fb0fd175a6d780f98d90a777adee726ac',NULL);
INSERT INTO leasehold_results VALUES('014dcb55-5724-49d4-8872-e869f7d4daab',NULL,NULL,NULL,1799488630.7604539394);
INSERT INTO leasehold_results VALUES('fea68083-1dff-4a74-9928-359a40a41da5',NULL,'merge:main:9e58ddf5',NULL,NULL);
INSERT INTO leasehold_results VALUES('0b10e4b4-fd2d-4284-848b-4f0d788842bc','fea68083-1dff-4a74-9928-359a40a41da5',NULL,NULL,NULL);
CREATE TABLE leasehold_task_results (
  task_id TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  fields  JSON NOT NULL
);
INSERT INTO leasehold_task_results VALUES('2e5b8bfb-2656-408a-8f69-137c8bf39dfd','{"acc": 0.1}');
INSERT INTO leasehold_task_results VALUES('b8320ac3-e670-4d48-8346-3231548048da','{"acc": 0.2}');
CREATE TABLE leasehold_task_pauses (
  id     TEXT NOT NULL PRIMARY KEY,
  since  REAL NOT NULL,
  source TEXT NOT NULL,
  actor  TEXT NOT NULL,
  reason TEXT
);
INSERT INTO leasehold_task_pauses VALUES('65d13497-860d-41d4-a300-63719bf85b14',1799488630.672041893,'operator','user-a@host-a',NULL);
CREATE TABLE leasehold_batch_cancels (
  batch_id TEXT NOT NULL PRIMARY KEY,
  source   TEXT NOT NULL,
  actor    TEXT NOT NULL
);
CREATE TABLE leasehold_submitters (
  submitted_at REAL NOT NULL PRIMARY KEY,
  submitter    TEXT NOT NULL
);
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
