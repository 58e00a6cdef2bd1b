PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE leasehold_migrations (version TEXT NOT NULL PRIMARY KEY, run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP);
INSERT INTO leasehold_migrations VALUES('20261217000001','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261217000002','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261217000003','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261223000004','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261223000005','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261224000006','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261225000007','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261225000008','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261225000009','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261226000010','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261226000011','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261226000012','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261226000013','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261226000014','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261226000015','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261226000016','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261226000017','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261227000018','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261230000019','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261230000020','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261231000021','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20261231000022','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20270101000023','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20270102000024','2027-01-09 09:49:42');
INSERT INTO leasehold_migrations VALUES('20270104000025','2027-01-09 09:49:42');
CREATE TABLE __diesel_schema_migrations (
       version VARCHAR(50) PRIMARY KEY NOT NULL,
       run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP
);
INSERT INTO __diesel_schema_migrations VALUES('000-leasehold-0.2','2027-01-09 09:49:42');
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
INSERT INTO schedule_runs VALUES('669963d1-0bc9-4897-9250-c795094d62ef',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo hello"]}','completed',0,NULL,0,1799488184.054359436,1799488184.2188062667,NULL,1799488184.054359436,1799488184.2188062667,'run.completed.ok','task execution completed','[]',11799488184.054359435,'c04a5d1b:d1f971e3',1799488194.1352515221,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('fe35e4a4-781e-4018-ad63-e4f09e54578a',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1799488184.2016000748,1799488184.3908638954,NULL,1799488184.2016000748,1799488184.3908638954,'run.completed.ok','task execution completed','[]',11799488184.201599121,'c04a5d1b:d1f971e3',1799488194.3182303904,NULL,1,'["limit:account"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('bbbf7ede-0587-4950-8775-83ddc5185d98',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1799488184.3540515899,1799488184.5547554492,NULL,1799488184.3540515899,1799488184.5547554492,'run.completed.ok','task execution completed','[]',11799488184.354051589,'c04a5d1b:d1f971e3',1799488194.4710226059,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('91c19741-221a-448e-933c-57890e6b3028',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "exit 7"]}','failed',7,NULL,0,1799488184.5059139728,1799488184.782185316,'exit code 7',1799488184.5059139728,1799488184.782185316,'run.failed.exit_nonzero','exit code 7','[]',11799488184.505914688,'c04a5d1b:d1f971e3',1799488194.6501922607,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('410dd9db-2e1a-4e1b-aae7-a46ae8245f99',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1799488184.6269488335,1799488184.8264203071,NULL,1799488184.6269488335,1799488184.8264203071,'run.completed.ok','task execution completed','[]',11799488184.62694931,'c04a5d1b:d1f971e3',1799488194.7294335365,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('f269656d-892a-4cc7-985a-493687064ac3',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}','failed',-9,NULL,0,1799488184.7375161647,1799488184.9858248234,'exit code -9',1799488184.7375161647,1799488184.9858248234,'run.failed.exit_nonzero','exit code -9','[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]',11799488184.737516403,'c04a5d1b:d1f971e3',1799488194.8627235889,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('6090ad66-5e83-45f2-b09b-b9ee283d5d3f',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "false"]}','failed',1,NULL,0,1799488184.8872315883,1799488186.0324394702,'exit code 1',1799488184.8872315883,1799488186.0324394702,'run.failed.exit_nonzero','exit code 1','[]',11799488184.887231826,'c04a5d1b:d1f971e3',1799488195.9148023128,NULL,3,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('5e76049a-1d2a-4bf3-9e15-cf3500724751',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "sleep 60"]}','timed_out',NULL,NULL,0,1799488184.958542347,1799488185.3223991393,NULL,1799488184.958542347,1799488185.3223991393,'run.timed_out.deadline','the task took longer than its 0.1 s','[]',11799488184.958541869,'c04a5d1b:d1f971e3',1799488195.1042633056,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('f9e2d2d7-2d11-445b-9fa2-639fcddb07cd',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','failed',0,NULL,0,1799488185.238493204,1799488185.8271784782,replace('exit code 0, but the contract is not met: the check "false" ended with exit code 1\nexit code 1','\n',char(10)),1799488185.238493204,1799488185.8271784782,'run.failed.contract_unmet','exit code 0, but the contract is not met: the check "false" ended with exit code 1','[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\"false\"", "timeout": 60.0, "end": {"failed": 1}}}}}]',11799488185.238492965,'c04a5d1b:d1f971e3',1799488195.4393229484,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('f0c0c002-61a6-4fd1-b0d1-0cfb2b8390d6',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','skipped',NULL,NULL,0,1799488185.5024156569,1799488186.3935773372,NULL,1799488185.5024156569,1799488186.3935773372,'run.skipped.expired','expired before it started','[]',11799488185.502414703,NULL,NULL,NULL,0,'["leasehold", "nobody"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('88820b37-bb87-437c-b6d6-d823e62990c5',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','cancelled',NULL,NULL,0,1799488185.6511480808,1799488192.5831985473,NULL,1799488185.6511480808,1799488192.5831985473,'run.cancelled.orchestrator','task application cancelled before lease','[]',11799488185.651147842,NULL,NULL,NULL,0,'["leasehold", "nobody"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('db3614d6-9fbd-44b1-bc30-3959945a8438',NULL,NULL,'{}','workflow','{"steps": [{"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "true"]}}, {"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "false"]}}]}','failed',1,NULL,0,1799488185.8419909477,1799488186.2348921299,'step 2: exit code 1',1799488185.8419909477,1799488186.2348921299,'run.failed.exit_nonzero','step 2: exit code 1','[]',11799488185.841991424,'c04a5d1b:d1f971e3',1799488195.9148714542,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('b919ee8d-ddb1-458e-84f9-c2b63b41293c',NULL,NULL,'{}','claude','{"prompt": "hello"}','completed',0,NULL,0,1799488186.1538152694,1799488186.7631037235,NULL,1799488186.1538152694,1799488186.7631037235,'run.completed.ok','task execution completed','[]',11799488186.153816223,'c04a5d1b:d1f971e3',1799488196.299480915,NULL,1,'["leasehold:permitted", "limit:claude", "leasehold:agents", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('30f7d538-6247-4307-b431-29e2aea4fded',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo the >README"]}','completed',0,NULL,0,1799488186.9464380741,1799488188.3603520393,NULL,1799488186.9464380741,1799488189.562940359,'run.completed.ok','task execution completed','[]',11799488186.946437835,'c04a5d1b:d1f971e3',1799488199.2342257499,NULL,1,'["leasehold:permitted", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('172aae45-198b-4078-9bc1-da9c8ff2d56e',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "touch broken; false"]}','failed',1,NULL,0,1799488187.346443653,1799488188.3215229512,'exit code 1',1799488187.346443653,1799488189.3780992031,'run.failed.exit_nonzero','exit code 1','[]',11799488187.346443176,'c04a5d1b:d1f971e3',1799488199.2342257499,NULL,1,'["leasehold:permitted", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('079a1c22-01a5-44e9-a80e-b9a795a835fd',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}','completed',0,NULL,0,1799488187.8208119869,1799488188.4026169776,NULL,1799488187.8208119869,1799488188.4026169776,'run.completed.ok','task execution completed','[]',11799488187.820812225,'c04a5d1b:d1f971e3',1799488198.1465775966,NULL,1,'["leasehold:permitted", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('f1f98839-9e4f-463e-a0ad-063465d13c3b',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}','completed',0,NULL,0,1799488187.8208119869,1799488188.4348137378,NULL,1799488187.8208119869,1799488188.4348137378,'run.completed.ok','task execution completed','[]',11799488187.820812225,'c04a5d1b:d1f971e3',1799488198.1466653346,NULL,1,'["leasehold:permitted", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('8ebe8b98-d26a-457a-8ec7-203d64abae12',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo Home >index"]}','completed',0,NULL,0,1799488189.007948637,1799488190.5021286011,NULL,1799488189.007948637,1799488190.5021286011,'run.completed.ok','task execution completed','[{"kind": "leasehold_grounds", "leasehold_grounds": {"tests": {"commit": "fc58ba3078d41b25265dc61915b2560e14ca1432", "old_tests": "unchanged", "new_tests": "none", "planted_test": "not_known", "changed_tests": [], "shared_files": [], "old_failure": null, "old_output": [], "is_base_red": false, "uncertainty": null}}}]',11799488189.007947921,'c04a5d1b:d1f971e3',1799488199.2342257499,NULL,1,'["leasehold:permitted", "leasehold:option:merge", "leasehold:option:prove", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('a0177d22-d93e-46f0-b0e1-2ec7d75e71be',NULL,NULL,'{}','leasehold:merge','{"task": "8ebe8b98-d26a-457a-8ec7-203d64abae12", "name": "title", "base_branch": "main", "limit": "merge:main:d150ae06", "is_revert": false, "is_restored": false, "accepted": null, "repairs": 0, "obstacle": ""}','completed',0,NULL,0,1799488190.496657133,1799488191.8064990043,NULL,1799488190.496657133,1799488191.8064990043,'run.completed.ok','merged into leasehold-merged/main; check passed','[]',11799488189.007947921,'c04a5d1b:d1f971e3',1799488200.5548319816,NULL,1,'["leasehold:permitted", "limit:merge:main:d150ae06", "leasehold:option:merge", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('369e8fad-f806-4959-a302-82468a8cbe03',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}','failed',-9,'f269656d-892a-4cc7-985a-493687064ac3',1,1799488196.7978606224,1799488196.9471271037,'exit code -9',1799488196.7978606224,1799488196.9471271037,'run.failed.exit_nonzero','exit code -9','[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]',11799488196.797861098,'c04a5d1b:d1f971e3',1799488206.8530156612,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('75b0ff83-09ee-4653-aa24-1aed05d9a027',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "false"]}','retry_wait',NULL,NULL,0,1799488197.2560186386,NULL,NULL,1799488197.2560186386,1799488197.3624434471,'run.retry_wait.backoff','failure 1 of 2 (exit code 1): next attempt in 2840813.4 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]',11799488197.256019592,NULL,NULL,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('58852450-3c79-4ebc-bbab-d20a8e68384b',NULL,NULL,'{}','claude','{"prompt": "1. [ ] Add a menu"}','queued',NULL,NULL,0,1799488197.74603343,NULL,NULL,1799488197.74603343,NULL,NULL,NULL,NULL,11799488197.746032714,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:claude", "nobody", "leasehold:agents", "leasehold:batches", "leasehold:option:merge", "leasehold:option:squash", "leasehold:option:stack", "leasehold:option:stop_unchanged", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('abe9a56c-5cc0-4895-a73f-ad4fdc90538f',NULL,NULL,'{}','claude','{"prompt": "2. [ ] Style it"}','queued',NULL,NULL,0,1799488197.74603343,NULL,NULL,1799488197.74603343,NULL,NULL,NULL,NULL,11799488197.746032714,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:claude", "nobody", "leasehold:agents", "leasehold:batches", "leasehold:option:merge", "leasehold:option:squash", "leasehold:option:stack", "leasehold:option:stop_unchanged", "leasehold:env", "leasehold:worktrees", "leasehold:behind"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('ad77cbed-4606-476a-b1f1-9a1258550cc5',NULL,NULL,'{}','claude','{"prompt": "3. [ ] Drop it"}','cancelled',NULL,NULL,0,1799488197.74603343,1799488198.6156480312,NULL,1799488197.74603343,1799488198.6156480312,'run.cancelled.orchestrator','withdrawn, since it was ticked in its list','[]',11799488197.746032714,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:claude", "nobody", "leasehold:agents", "leasehold:batches", "leasehold:option:merge", "leasehold:option:squash", "leasehold:option:stack", "leasehold:option:stop_unchanged", "leasehold:env", "leasehold:worktrees", "leasehold:behind"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('c1528a55-0144-49a3-91ef-049faa74f4f7',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$FIXTURE_ENDS\" ] || { echo >started; sleep 60; }"]}','running',NULL,NULL,0,1799488199.1936569213,NULL,NULL,1799488199.1936569213,1799488199.2486832142,'run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]',11799488199.193656921,'c04a5d1b:d1f971e3',1799488209.2486841678,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('d17378ec-ef71-43c6-a2fe-e4dd27d965d7',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','waiting_dependency',NULL,NULL,0,1799488199.3759241104,NULL,NULL,1799488199.3759241104,1799488199.3759241104,'run.waiting_dependency.not_before','waiting for its start time','[]',11799488199.375923157,NULL,NULL,NULL,0,'["leasehold", "leasehold:paused"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('cf753231-282e-4058-9a2e-f04f82394d0b',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','queued',NULL,NULL,0,1799488199.4605269431,NULL,NULL,1799488199.4605269431,NULL,NULL,NULL,NULL,11799488199.460527419,NULL,NULL,'host-a:gpu-exclusive',0,'["leasehold", "gpu-exclusive"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('1637e49b-0291-446d-8d94-68f0ae4e1671',NULL,NULL,'{}','agent','{"action_prompt": "tidy up"}','queued',NULL,NULL,0,1799488199.5483567714,NULL,NULL,1799488199.5483567714,NULL,NULL,NULL,NULL,1799488199.5483567714,NULL,NULL,NULL,0,'[]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('f9304bed-4a71-435b-886b-f8cbb4fd3620',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$COLOUR\" = blue ]"]}','queued',NULL,NULL,0,1799488199.6451323032,NULL,NULL,1799488199.6451323032,NULL,NULL,NULL,NULL,11799488199.645132064,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('ce961ffc-72c7-44d9-a3ad-eecb7258c61b',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','waiting_dependency',NULL,NULL,0,1799488199.7616000175,NULL,NULL,1799488199.7616000175,1799488199.7616000175,'run.waiting_dependency.tasks','waiting for its dependencies','[]',11799488199.761600494,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('fd6c2a8b-f495-4f93-99f4-a8c1c0bbaaae',NULL,NULL,'{}','leasehold:merge','{"task": "30f7d538-6247-4307-b431-29e2aea4fded", "name": "typo", "base_branch": "main", "limit": "merge:main:d6f663a1", "is_revert": false, "is_restored": false, "accepted": "", "repairs": 0, "obstacle": ""}','queued',NULL,NULL,0,1799488200.4939432144,NULL,NULL,1799488200.4939432144,NULL,NULL,NULL,NULL,11799488200.493942261,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:merge:main:d6f663a1", "leasehold:option:merge", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('37c3961e-3543-4c13-8c13-2c86708e7623',NULL,NULL,'{}','claude','{"prompt": "once more"}','queued',NULL,NULL,0,1799488200.8864600658,NULL,NULL,1799488200.8864600658,NULL,NULL,NULL,NULL,11799488200.886459351,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:claude", "leasehold:agents", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('020479ad-94db-4e69-b2ab-8f26c85137be',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}','queued',NULL,NULL,0,1799488201.11352396,NULL,NULL,1799488201.11352396,NULL,NULL,NULL,NULL,11799488201.113523483,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:batch:pending:08eefb8f", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('a6593f68-6879-4090-9fab-60678926fab5',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}','queued',NULL,NULL,0,1799488201.11352396,NULL,NULL,1799488201.11352396,NULL,NULL,NULL,NULL,11799488201.113523483,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:batch:pending:08eefb8f", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('0cd37479-2fba-4d3d-97f3-64167af39cc3',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$SHAPE\" = round ]"]}','queued',NULL,NULL,0,1799488201.3777236937,NULL,NULL,1799488201.3777236937,NULL,NULL,NULL,NULL,11799488201.377723693,NULL,NULL,NULL,0,'["leasehold:permitted", "leasehold:env"]','host',NULL,NULL);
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
INSERT INTO status_transitions VALUES('01a2f9da999a7655aa2c2e2b1d36560e','schedule_run','352022a1-d80e-4951-804f-cb40b8d2b036','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488182.6825711726,'{}');
INSERT INTO status_transitions VALUES('01a2f9da99fe75d5905c1b1e7550fba0','schedule_run','352022a1-d80e-4951-804f-cb40b8d2b036','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488182.7821640968,'{}');
INSERT INTO status_transitions VALUES('01a2f9da9f47748baec422b7c45c6ce9','schedule_run','669963d1-0bc9-4897-9250-c795094d62ef','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488184.1352488994,'{}');
INSERT INTO status_transitions VALUES('01a2f9da9f9a71e4a1ab7b34ce8ab2d8','schedule_run','669963d1-0bc9-4897-9250-c795094d62ef','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488184.2188062667,'{}');
INSERT INTO status_transitions VALUES('01a2f9da9ffe74789af5c528ad6a512e','schedule_run','fe35e4a4-781e-4018-ad63-e4f09e54578a','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488184.3182282447,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa04671a5bff7b5e2790cd460','schedule_run','fe35e4a4-781e-4018-ad63-e4f09e54578a','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488184.3908638954,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa097722f9ca6ab5808098d17','schedule_run','bbbf7ede-0587-4950-8775-83ddc5185d98','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488184.4710206985,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa0ea777cbf0bd1c9f5f554b5','schedule_run','bbbf7ede-0587-4950-8775-83ddc5185d98','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488184.5547554492,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa14a7214b5877c97de8a4835','schedule_run','91c19741-221a-448e-933c-57890e6b3028','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488184.6501898765,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa199700696f4c616a9d33a79','schedule_run','410dd9db-2e1a-4e1b-aae7-a46ae8245f99','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488184.7294311523,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa1ce7047a82be200e42f333a','schedule_run','91c19741-221a-448e-933c-57890e6b3028','running','failed','run.failed.exit_nonzero','exit code 7','[]','system','task_worker',1799488184.782185316,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa1fa715ea2bfd3d0ab76bf85','schedule_run','410dd9db-2e1a-4e1b-aae7-a46ae8245f99','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488184.8264203071,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa21e70cd9f3d242b860c14c5','schedule_run','f269656d-892a-4cc7-985a-493687064ac3','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488184.8627204894,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa2797774838958dc291e074a','dispatch','01a2f9daa1ce7047a82be200e42f333a','pending','delivering','dispatch.delivering.attempt','attempt 1 of 12 by c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488184.9532856941,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa2797774838958dd3dc4b7e0','dispatch','01a2f9daa1fa715ea2bfd3d0ab76bf85','pending','delivering','dispatch.delivering.attempt','attempt 1 of 1 by c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488184.953590393,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa299775ea59d00e92f5eae59','schedule_run','f269656d-892a-4cc7-985a-493687064ac3','running','failed','run.failed.exit_nonzero','exit code -9','[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]','system','task_worker',1799488184.9858248234,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa287734c9c0fd8dea6f2eb82','schedule_run','6090ad66-5e83-45f2-b09b-b9ee283d5d3f','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488184.9678373336,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa2d7752186a60213a83c487f','dispatch','01a2f9daa1fa715ea2bfd3d0ab76bf85','delivering','dead_letter','dispatch.dead_letter.max_attempts','exit code 1','[]','system','c04a5d1b:d1f971e3',1799488185.0478303432,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa2ed737fb585068cbeb9df47','dispatch','01a2f9daa1ce7047a82be200e42f333a','delivering','delivered','dispatch.delivered.transport_ok','the receiver accepted it','[]','system','c04a5d1b:d1f971e3',1799488185.0690205097,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa30f75c88f564abd3d2c37f6','schedule_run','6090ad66-5e83-45f2-b09b-b9ee283d5d3f','running','retry_wait','run.retry_wait.backoff','failure 1 of 3 (exit code 1): next attempt in 0.0 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]','system','task_worker',1799488185.1035912037,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa310736e8089bf56ff9ab24b','schedule_run','5e76049a-1d2a-4bf3-9e15-cf3500724751','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488185.1042618751,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa3ea7025832fb78972561ab1','schedule_run','5e76049a-1d2a-4bf3-9e15-cf3500724751','running','timed_out','run.timed_out.deadline','the task took longer than its 0.1 s','[]','system','task_worker',1799488185.3223991393,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa3fa7462bc40593afc7dd55e','schedule_run','6090ad66-5e83-45f2-b09b-b9ee283d5d3f','retry_wait','queued','run.queued.retry_due','backoff elapsed','[]','system','task_worker',1799488185.3384196758,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa45f74bf86770c9353e17e9e','schedule_run','6090ad66-5e83-45f2-b09b-b9ee283d5d3f','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488185.4391663074,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa45f74bf86770c947cca23ec','schedule_run','f9e2d2d7-2d11-445b-9fa2-639fcddb07cd','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488185.43932271,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa55f751a970f2a1be586fb22','schedule_run','6090ad66-5e83-45f2-b09b-b9ee283d5d3f','running','retry_wait','run.retry_wait.backoff','failure 2 of 3 (exit code 1): next attempt in 0.0 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]','system','task_worker',1799488185.6953120232,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa5e370f397226c33c4dbac12','schedule_run','f9e2d2d7-2d11-445b-9fa2-639fcddb07cd','running','failed','run.failed.contract_unmet','exit code 0, but the contract is not met: the check "false" ended with exit code 1','[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\"false\"", "timeout": 60.0, "end": {"failed": 1}}}}}]','system','task_worker',1799488185.8271784782,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa5fd767ea213389db7172150','schedule_run','6090ad66-5e83-45f2-b09b-b9ee283d5d3f','retry_wait','queued','run.queued.retry_due','backoff elapsed','[]','system','task_worker',1799488185.8532805442,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa63a71698ee1fe2518a48a4e','schedule_run','6090ad66-5e83-45f2-b09b-b9ee283d5d3f','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488185.9147999286,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa63a71698ee1fe26a108a543','schedule_run','db3614d6-9fbd-44b1-bc30-3959945a8438','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488185.9148712158,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa6b077f281f7fbb08522f6f9','schedule_run','6090ad66-5e83-45f2-b09b-b9ee283d5d3f','running','failed','run.failed.exit_nonzero','exit code 1','[]','system','task_worker',1799488186.0324394702,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa77a77bebc045d0326255c35','schedule_run','db3614d6-9fbd-44b1-bc30-3959945a8438','running','failed','run.failed.exit_nonzero','step 2: exit code 1','[]','system','task_worker',1799488186.2348921299,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa7bb74f3937e9239ce748521','schedule_run','b919ee8d-ddb1-458e-84f9-c2b63b41293c','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488186.2994773387,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa819761ca8dda4a82c5b82dd','schedule_run','f0c0c002-61a6-4fd1-b0d1-0cfb2b8390d6','queued','skipped','run.skipped.expired','expired before it started','[]','system','task_worker',1799488186.3935773372,'{}');
INSERT INTO status_transitions VALUES('01a2f9daa98b72d6a934f1e9594bbc6d','schedule_run','b919ee8d-ddb1-458e-84f9-c2b63b41293c','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488186.7631037235,'{}');
INSERT INTO status_transitions VALUES('01a2f9daaaa07282be042c33df7dd45f','schedule_run','30f7d538-6247-4307-b431-29e2aea4fded','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488187.0402357578,'{}');
INSERT INTO status_transitions VALUES('01a2f9daac4a70fda072c5b102cb6f39','schedule_run','172aae45-198b-4078-9bc1-da9c8ff2d56e','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488187.4664201736,'{}');
INSERT INTO status_transitions VALUES('01a2f9daaef27157bc86215778f5e408','schedule_run','079a1c22-01a5-44e9-a80e-b9a795a835fd','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488188.1465744972,'{}');
INSERT INTO status_transitions VALUES('01a2f9daaef27157bc86215834145266','schedule_run','f1f98839-9e4f-463e-a0ad-063465d13c3b','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488188.1466650963,'{}');
INSERT INTO status_transitions VALUES('01a2f9daaff2717192fa91eae22ada9a','schedule_run','079a1c22-01a5-44e9-a80e-b9a795a835fd','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488188.4026169776,'{}');
INSERT INTO status_transitions VALUES('01a2f9dab0127690af876761542f30d8','schedule_run','f1f98839-9e4f-463e-a0ad-063465d13c3b','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488188.4348137378,'{}');
INSERT INTO status_transitions VALUES('01a2f9dab2eb733eb610c1c3ae2a7549','schedule_run','8ebe8b98-d26a-457a-8ec7-203d64abae12','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488189.1630842685,'{}');
INSERT INTO status_transitions VALUES('01a2f9dab3c27372b8e826c2c6c824e8','schedule_run','172aae45-198b-4078-9bc1-da9c8ff2d56e','running','failed','run.failed.exit_nonzero','exit code 1','[]','system','task_worker',1799488189.3780992031,'{}');
INSERT INTO status_transitions VALUES('01a2f9dab47a7456a0cd7cc87871147b','schedule_run','30f7d538-6247-4307-b431-29e2aea4fded','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1799488189.562940359,'{}');
INSERT INTO status_transitions VALUES('01a2f9dab8267088bc058d4fbc9b40e3','schedule_run','8ebe8b98-d26a-457a-8ec7-203d64abae12','running','completed','run.completed.ok','task execution completed','[{"kind": "leasehold_grounds", "leasehold_grounds": {"tests": {"commit": "fc58ba3078d41b25265dc61915b2560e14ca1432", "old_tests": "unchanged", "new_tests": "none", "planted_test": "not_known", "changed_tests": [], "shared_files": [], "old_failure": null, "old_output": [], "is_base_red": false, "uncertainty": null}}}]','system','task_worker',1799488190.5021286011,'{}');
INSERT INTO status_transitions VALUES('01a2f9dab85a72e9a3f409c3a964107b','schedule_run','a0177d22-d93e-46f0-b0e1-2ec7d75e71be','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488190.5548295974,'{}');
INSERT INTO status_transitions VALUES('01a2f9dabd3e7061a17cdfbba8b1ddbc','schedule_run','a0177d22-d93e-46f0-b0e1-2ec7d75e71be','running','completed','run.completed.ok','merged into leasehold-merged/main; check passed','[]','system','task_worker',1799488191.8064990043,'{}');
INSERT INTO status_transitions VALUES('01a2f9dac047725d85303bb69b2c854f','schedule_run','88820b37-bb87-437c-b6d6-d823e62990c5','queued','cancelled','run.cancelled.orchestrator','task application cancelled before lease','[]','operator','user-a@host-a',1799488192.5831985473,'{}');
INSERT INTO status_transitions VALUES('01a2f9dad0f57464be47685ffa65fa0e','schedule_run','369e8fad-f806-4959-a302-82468a8cbe03','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488196.853014469,'{}');
INSERT INTO status_transitions VALUES('01a2f9dad1537599bc63500b96d84c81','schedule_run','369e8fad-f806-4959-a302-82468a8cbe03','running','failed','run.failed.exit_nonzero','exit code -9','[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]','system','task_worker',1799488196.9471271037,'{}');
INSERT INTO status_transitions VALUES('01a2f9dad2c27074be639ba6b0db8a4b','schedule_run','75b0ff83-09ee-4653-aa24-1aed05d9a027','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488197.3143155574,'{}');
INSERT INTO status_transitions VALUES('01a2f9dad2f27193ad1c62b31c0eb2ce','schedule_run','75b0ff83-09ee-4653-aa24-1aed05d9a027','running','retry_wait','run.retry_wait.backoff','failure 1 of 2 (exit code 1): next attempt in 2840813.4 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]','system','task_worker',1799488197.3624434471,'{}');
INSERT INTO status_transitions VALUES('01a2f9dad7d7756f915d2262b8b038fa','schedule_run','ad77cbed-4606-476a-b1f1-9a1258550cc5','queued','cancelled','run.cancelled.orchestrator','withdrawn, since it was ticked in its list','[]','operator','user-a@host-a',1799488198.6156480312,'{}');
INSERT INTO status_transitions VALUES('01a2f9dada507138a47fa00c03d00c15','schedule_run','c1528a55-0144-49a3-91ef-049faa74f4f7','queued','running','run.started.ok','claimed by host worker c04a5d1b:d1f971e3','[]','system','c04a5d1b:d1f971e3',1799488199.2486832142,'{}');
INSERT INTO status_transitions VALUES('01a2f9dadad077b1808c7676d8f8bef2','schedule_run','d17378ec-ef71-43c6-a2fe-e4dd27d965d7','queued','waiting_dependency','run.waiting_dependency.not_before','waiting for its start time','[]','operator','user-a@host-a',1799488199.3759241104,'{}');
INSERT INTO status_transitions VALUES('01a2f9dadc5274bcbc887ea0faf48eea','schedule_run','ce961ffc-72c7-44d9-a3ad-eecb7258c61b','queued','waiting_dependency','run.waiting_dependency.tasks','waiting for its dependencies','[]','operator','user-a@host-a',1799488199.7616000175,'{}');
CREATE TABLE workers (
  worker_id               TEXT NOT NULL PRIMARY KEY,
  advertised_capabilities JSON NOT NULL DEFAULT '[]',
  execution_targets       JSON NOT NULL DEFAULT '[]',
  last_heartbeat_at       REAL NOT NULL,
  leased_run_id           TEXT REFERENCES schedule_runs(id)
);
INSERT INTO workers VALUES('c04a5d1b:d1f971e3','["leasehold", "leasehold:formats", "leasehold:batches", "leasehold:billed", "leasehold:check-only", "leasehold:rejected", "leasehold:option:base_tip", "leasehold:option:check_env", "leasehold:option:check_paths", "leasehold:option:cpus", "leasehold:option:has_max_failures", "leasehold:option:isolate", "leasehold:option:li_branch", "leasehold:option:mem", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:metric", "leasehold:option:min_isolation", "leasehold:option:network", "leasehold:option:new_session", "leasehold:option:no_prepare", "leasehold:option:on_host", "leasehold:option:output_file", "leasehold:option:parallel_checks", "leasehold:option:prove", "leasehold:option:repair", "leasehold:option:resumes", "leasehold:option:source", "leasehold:option:squash", "leasehold:option:stack", "leasehold:option:stagger", "leasehold:option:stop_unchanged", "leasehold:option:trust_values", "leasehold:option:update_base", "leasehold:option:use_reserve", "leasehold:option:isolate=strict", "leasehold:on:host-a", "leasehold:capacity:cpus:2", "leasehold:capacity:mem:24102", "leasehold:permitted", "leasehold:env", "leasehold:agents", "leasehold:worktrees", "leasehold:quotas", "leasehold:extends", "leasehold:studio:c04a5d1b"]','["host"]',1799488182.6142640114,NULL);
CREATE TABLE schema_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO schema_meta VALUES('version','4');
INSERT INTO schema_meta VALUES('lineage','lionagi');
INSERT INTO schema_meta VALUES('created_at','1799488182');
CREATE TABLE leasehold_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO leasehold_meta VALUES('store_id','d747c50423a7b125c96f88da5516ee0d');
INSERT INTO leasehold_meta VALUES('created_at','1799488182');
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
INSERT INTO leasehold_tasks VALUES('669963d1-0bc9-4897-9250-c795094d62ef','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('fe35e4a4-781e-4018-ad63-e4f09e54578a','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'build',1799488184.2016000748,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('bbbf7ede-0587-4950-8775-83ddc5185d98','{"env": {"COLOUR": "***bbbf7ede-0587-4950-8775-83ddc5185d98:f96463e7"}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('91c19741-221a-448e-933c-57890e6b3028','{"notify": {"to": "command:tell", "attempts": 12}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('410dd9db-2e1a-4e1b-aae7-a46ae8245f99','{"notify": {"to": "command:false", "attempts": 1}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('f269656d-892a-4cc7-985a-493687064ac3','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('6090ad66-5e83-45f2-b09b-b9ee283d5d3f','{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0}}',NULL,NULL,NULL,NULL,NULL,0,3,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('5e76049a-1d2a-4bf3-9e15-cf3500724751','{"timeout": 0.1}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('f9e2d2d7-2d11-445b-9fa2-639fcddb07cd','{"contract": {"check": {"argv": ["false"], "timeout": 60.0}}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('f0c0c002-61a6-4fd1-b0d1-0cfb2b8390d6','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,1799488186.364175558,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('88820b37-bb87-437c-b6d6-d823e62990c5','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('db3614d6-9fbd-44b1-bc30-3959945a8438','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('b919ee8d-ddb1-458e-84f9-c2b63b41293c','{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit"}, "snapshot": "/fixture/state/environments/501e7b5586f6c000f19e3d33e254ab71/01a2f9daa6e27750bddb0ad538217dcf"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('30f7d538-6247-4307-b431-29e2aea4fded','{"cwd": "/fixture/shop", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "8672bf826537a12328ea8b49708589b6b26160b7", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/501e7b5586f6c000f19e3d33e254ab71/01a2f9daa9fe70edb5e8e2056b6f5187"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'typo',1799488186.9464380741,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('172aae45-198b-4078-9bc1-da9c8ff2d56e','{"cwd": "/fixture/shop", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "8672bf826537a12328ea8b49708589b6b26160b7", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/501e7b5586f6c000f19e3d33e254ab71/01a2f9daab6476fa8dea08e9dba3f694"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,'boot-a:fe00:10011839',1799491788.4342944622,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('079a1c22-01a5-44e9-a80e-b9a795a835fd','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/501e7b5586f6c000f19e3d33e254ab71/01a2f9daad6e7258b14ee34e93c50081", "batch": "eba8a13c-ba05-44c5-b5d1-c3b966f1c856", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'sweep.1',1799488187.8208119869,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('f1f98839-9e4f-463e-a0ad-063465d13c3b','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/501e7b5586f6c000f19e3d33e254ab71/01a2f9daad6e7258b14ee34e93c50081", "batch": "eba8a13c-ba05-44c5-b5d1-c3b966f1c856", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'sweep.2',1799488187.8208119869,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('8ebe8b98-d26a-457a-8ec7-203d64abae12','{"cwd": "/fixture/site", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "ef7f08898794ee237df2673ea4c0bdbd589d684e", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/501e7b5586f6c000f19e3d33e254ab71/01a2f9dab16e7646addf692b6a7b4ab6", "merge": true, "prove": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'title',1799488189.007948637,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('a0177d22-d93e-46f0-b0e1-2ec7d75e71be','{"cwd": "/fixture/site", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "ef7f08898794ee237df2673ea4c0bdbd589d684e", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/501e7b5586f6c000f19e3d33e254ab71/01a2f9dab16e7646addf692b6a7b4ab6", "merge": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'merge:title',1799488190.496657133,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('369e8fad-f806-4959-a302-82468a8cbe03','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('75b0ff83-09ee-4653-aa24-1aed05d9a027','{"retry": {"max_failures": 2, "base": 25920000.0, "cap": 25920000.0}}',NULL,NULL,NULL,NULL,NULL,0,1,1802329010.7172095775,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('58852450-3c79-4ebc-bbab-d20a8e68384b','{"cwd": "/fixture/site", "idle_timeout": 5400.0, "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "ef7f08898794ee237df2673ea4c0bdbd589d684e", "name": "main", "has_uncommitted": true}}, "snapshot": "/fixture/state/environments/501e7b5586f6c000f19e3d33e254ab71/01a2f9dad45b70a399a64acd17775928", "batch": "db45066d-5df5-42ab-9c88-0cef8a040867", "merge": true, "squash": true, "stack": true, "stop_unchanged": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'todo.1',1799488197.74603343,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('abe9a56c-5cc0-4895-a73f-ad4fdc90538f','{"cwd": "/fixture/site", "idle_timeout": 5400.0, "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "ef7f08898794ee237df2673ea4c0bdbd589d684e", "name": "main", "has_uncommitted": true}}, "snapshot": "/fixture/state/environments/501e7b5586f6c000f19e3d33e254ab71/01a2f9dad45b70a399a64acd17775928", "batch": "db45066d-5df5-42ab-9c88-0cef8a040867", "merge": true, "squash": true, "stack": true, "stop_unchanged": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'todo.2',1799488197.74603343,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('ad77cbed-4606-476a-b1f1-9a1258550cc5','{"cwd": "/fixture/site", "idle_timeout": 5400.0, "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "ef7f08898794ee237df2673ea4c0bdbd589d684e", "name": "main", "has_uncommitted": true}}, "snapshot": "/fixture/state/environments/501e7b5586f6c000f19e3d33e254ab71/01a2f9dad45b70a399a64acd17775928", "batch": "db45066d-5df5-42ab-9c88-0cef8a040867", "merge": true, "squash": true, "stack": true, "stop_unchanged": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'todo.3',1799488197.74603343,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('c1528a55-0144-49a3-91ef-049faa74f4f7','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('d17378ec-ef71-43c6-a2fe-e4dd27d965d7','{}',NULL,NULL,NULL,NULL,NULL,0,0,2663401799.3469696044,NULL,NULL,NULL,NULL,NULL,2663401799.3469696044,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('cf753231-282e-4058-9a2e-f04f82394d0b','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('1637e49b-0291-446d-8d94-68f0ae4e1671','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('f9304bed-4a71-435b-886b-f8cbb4fd3620','{"env": {"COLOUR": "***f9304bed-4a71-435b-886b-f8cbb4fd3620:de3fff28"}, "timeout": 3600.0}','{"COLOUR": "blue"}',NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('ce961ffc-72c7-44d9-a3ad-eecb7258c61b','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('fd6c2a8b-f495-4f93-99f4-a8c1c0bbaaae','{"cwd": "/fixture/shop", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "8672bf826537a12328ea8b49708589b6b26160b7", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/501e7b5586f6c000f19e3d33e254ab71/01a2f9dadf2371ea89e3fe9975439d70", "merge": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'merge:typo',1799488200.4939432144,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('37c3961e-3543-4c13-8c13-2c86708e7623','{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit", "reply_to": "b919ee8d-ddb1-458e-84f9-c2b63b41293c"}, "snapshot": "/fixture/state/environments/501e7b5586f6c000f19e3d33e254ab71/01a2f9dae0a670fba9f6d73c05fa6bcb"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'again',1799488200.8864600658,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('020479ad-94db-4e69-b2ab-8f26c85137be','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/501e7b5586f6c000f19e3d33e254ab71/01a2f9dae18f71478b60fcfc2dcd8d63", "batch": "08eefb8f-d2f7-4483-87f5-a42b0742c5fc", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'pending.1',1799488201.11352396,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('a6593f68-6879-4090-9fab-60678926fab5','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/501e7b5586f6c000f19e3d33e254ab71/01a2f9dae18f71478b60fcfc2dcd8d63", "batch": "08eefb8f-d2f7-4483-87f5-a42b0742c5fc", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'pending.2',1799488201.11352396,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('0cd37479-2fba-4d3d-97f3-64167af39cc3','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/501e7b5586f6c000f19e3d33e254ab71/01a2f9dae29a7416ac988eb6589ab743"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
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
INSERT INTO leasehold_steps VALUES('f9e2d2d7-2d11-445b-9fa2-639fcddb07cd',1001,NULL,'check',1,1799488185.7207202911,1799488185.7207202911,1,'the check "false" ended with exit code 1');
INSERT INTO leasehold_steps VALUES('db3614d6-9fbd-44b1-bc30-3959945a8438',1,NULL,'command',1,1799488186.0611553191,1799488186.1225857734,0,NULL);
INSERT INTO leasehold_steps VALUES('db3614d6-9fbd-44b1-bc30-3959945a8438',2,NULL,'command',1,1799488186.1226267814,1799488186.1532046794,1,NULL);
CREATE TABLE leasehold_keys (
  "key"        TEXT NOT NULL PRIMARY KEY,
  payload_hash TEXT NOT NULL,
  task_id      TEXT NOT NULL,
  created_at   REAL NOT NULL
);
INSERT INTO leasehold_keys VALUES('gone:1','1d36b34a046fa389714a23006eb24618998ee91d857642d995a1d771445919ec','352022a1-d80e-4951-804f-cb40b8d2b036',1799488182.5012943744);
INSERT INTO leasehold_keys VALUES('nightly:1','522bc436ddaf7d56839b145a7355c5ac8d4b2dbaf69b73211d3579d20b016153','669963d1-0bc9-4897-9250-c795094d62ef',1799488184.054359436);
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
INSERT INTO leasehold_pauses VALUES('kind','agent',1799488183.6052680015,'operator','user-a@host-a',NULL);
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
INSERT INTO leasehold_workers VALUES('c04a5d1b:d1f971e3','["claude", "codex", "command", "gemini", "workflow"]','["claude", "false", "sh", "sleep", "tell", "true"]',10.0,'boot-a:fe00:10011839',NULL,NULL,4,NULL,'host-a','0.10.0',NULL,NULL,'["/fixture/site.git"]','[]');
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
INSERT INTO dispatch_outbox VALUES('01a2f9daa1ce7047a82be200e42f333a','leasehold.task_ended','command:tell','{"type": "leasehold.task_ended", "event": "01a2f9daa1ce7047a82be200e42f333a", "timestamp": "2027-01-09T09:49:44.782Z", "data": {"task_id": "91c19741-221a-448e-933c-57890e6b3028", "kind": "command", "status": "failed", "reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "created_at": 1799488184.505914, "ended_at": 1799488184.7821853, "run_id": "91c19741-221a-448e-933c-57890e6b3028", "name": null, "needs_attention": true, "branch": null, "diffstat": null, "work": {"state": "needs_you", "reason": "failed"}}, "title": "Task 91c19741 failed", "text": "Task 91c19741 failed after 131 ms: exit code 7."}','leasehold.task_ended:91c19741-221a-448e-933c-57890e6b3028','delivered',1,12,11799488199.953285217,0,NULL,NULL,'91c19741-221a-448e-933c-57890e6b3028',NULL,1799488184.782185316,NULL,1799488185.0690205097);
INSERT INTO dispatch_outbox VALUES('01a2f9daa1fa715ea2bfd3d0ab76bf85','leasehold.task_ended','command:false','{"type": "leasehold.task_ended", "event": "01a2f9daa1fa715ea2bfd3d0ab76bf85", "timestamp": "2027-01-09T09:49:44.826Z", "data": {"task_id": "410dd9db-2e1a-4e1b-aae7-a46ae8245f99", "kind": "command", "status": "completed", "reason_code": "run.completed.ok", "exit_code": 0, "attempts": 1, "created_at": 1799488184.6269488, "ended_at": 1799488184.8264203, "run_id": "410dd9db-2e1a-4e1b-aae7-a46ae8245f99", "name": null, "needs_attention": false, "branch": null, "diffstat": null, "work": {"state": "done", "reason": "completed"}}, "title": "Task 410dd9db completed", "text": "Task 410dd9db completed in 96 ms."}','leasehold.task_ended:410dd9db-2e1a-4e1b-aae7-a46ae8245f99','dead_letter',1,1,11799488199.953590393,0,NULL,NULL,'410dd9db-2e1a-4e1b-aae7-a46ae8245f99','exit code 1',1799488184.8264203071,NULL,1799488185.0478303432);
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
INSERT INTO leasehold_events VALUES(1,0,1799488182.5012943744,'352022a1-d80e-4951-804f-cb40b8d2b036','queued',NULL);
INSERT INTO leasehold_events VALUES(2,0,1799488182.6825711726,'352022a1-d80e-4951-804f-cb40b8d2b036',NULL,'01a2f9da999a7655aa2c2e2b1d36560e');
INSERT INTO leasehold_events VALUES(3,0,1799488182.7821640968,'352022a1-d80e-4951-804f-cb40b8d2b036',NULL,'01a2f9da99fe75d5905c1b1e7550fba0');
INSERT INTO leasehold_events VALUES(4,0,1799488184.054359436,'669963d1-0bc9-4897-9250-c795094d62ef','queued',NULL);
INSERT INTO leasehold_events VALUES(5,0,1799488184.1352488994,'669963d1-0bc9-4897-9250-c795094d62ef',NULL,'01a2f9da9f47748baec422b7c45c6ce9');
INSERT INTO leasehold_events VALUES(6,0,1799488184.2016000748,'fe35e4a4-781e-4018-ad63-e4f09e54578a','queued',NULL);
INSERT INTO leasehold_events VALUES(7,0,1799488184.2188062667,'669963d1-0bc9-4897-9250-c795094d62ef',NULL,'01a2f9da9f9a71e4a1ab7b34ce8ab2d8');
INSERT INTO leasehold_events VALUES(8,0,1799488184.3182282447,'fe35e4a4-781e-4018-ad63-e4f09e54578a',NULL,'01a2f9da9ffe74789af5c528ad6a512e');
INSERT INTO leasehold_events VALUES(9,0,1799488184.3540515899,'bbbf7ede-0587-4950-8775-83ddc5185d98','queued',NULL);
INSERT INTO leasehold_events VALUES(10,0,1799488184.3908638954,'fe35e4a4-781e-4018-ad63-e4f09e54578a',NULL,'01a2f9daa04671a5bff7b5e2790cd460');
INSERT INTO leasehold_events VALUES(11,0,1799488184.4710206985,'bbbf7ede-0587-4950-8775-83ddc5185d98',NULL,'01a2f9daa097722f9ca6ab5808098d17');
INSERT INTO leasehold_events VALUES(12,0,1799488184.5059139728,'91c19741-221a-448e-933c-57890e6b3028','queued',NULL);
INSERT INTO leasehold_events VALUES(13,0,1799488184.5547554492,'bbbf7ede-0587-4950-8775-83ddc5185d98',NULL,'01a2f9daa0ea777cbf0bd1c9f5f554b5');
INSERT INTO leasehold_events VALUES(14,0,1799488184.6269488335,'410dd9db-2e1a-4e1b-aae7-a46ae8245f99','queued',NULL);
INSERT INTO leasehold_events VALUES(15,0,1799488184.6501898765,'91c19741-221a-448e-933c-57890e6b3028',NULL,'01a2f9daa14a7214b5877c97de8a4835');
INSERT INTO leasehold_events VALUES(16,0,1799488184.7294311523,'410dd9db-2e1a-4e1b-aae7-a46ae8245f99',NULL,'01a2f9daa199700696f4c616a9d33a79');
INSERT INTO leasehold_events VALUES(17,0,1799488184.7375161647,'f269656d-892a-4cc7-985a-493687064ac3','queued',NULL);
INSERT INTO leasehold_events VALUES(18,0,1799488184.782185316,'91c19741-221a-448e-933c-57890e6b3028',NULL,'01a2f9daa1ce7047a82be200e42f333a');
INSERT INTO leasehold_events VALUES(19,0,1799488184.8264203071,'410dd9db-2e1a-4e1b-aae7-a46ae8245f99',NULL,'01a2f9daa1fa715ea2bfd3d0ab76bf85');
INSERT INTO leasehold_events VALUES(20,0,1799488184.8627204894,'f269656d-892a-4cc7-985a-493687064ac3',NULL,'01a2f9daa21e70cd9f3d242b860c14c5');
INSERT INTO leasehold_events VALUES(21,0,1799488184.8872315883,'6090ad66-5e83-45f2-b09b-b9ee283d5d3f','queued',NULL);
INSERT INTO leasehold_events VALUES(22,0,1799488184.9858248234,'f269656d-892a-4cc7-985a-493687064ac3',NULL,'01a2f9daa299775ea59d00e92f5eae59');
INSERT INTO leasehold_events VALUES(23,0,1799488184.9678373336,'6090ad66-5e83-45f2-b09b-b9ee283d5d3f',NULL,'01a2f9daa287734c9c0fd8dea6f2eb82');
INSERT INTO leasehold_events VALUES(24,0,1799488184.958542347,'5e76049a-1d2a-4bf3-9e15-cf3500724751','queued',NULL);
INSERT INTO leasehold_events VALUES(25,0,1799488185.1035912037,'6090ad66-5e83-45f2-b09b-b9ee283d5d3f',NULL,'01a2f9daa30f75c88f564abd3d2c37f6');
INSERT INTO leasehold_events VALUES(26,0,1799488185.1042618751,'5e76049a-1d2a-4bf3-9e15-cf3500724751',NULL,'01a2f9daa310736e8089bf56ff9ab24b');
INSERT INTO leasehold_events VALUES(27,0,1799488185.238493204,'f9e2d2d7-2d11-445b-9fa2-639fcddb07cd','queued',NULL);
INSERT INTO leasehold_events VALUES(28,0,1799488185.3223991393,'5e76049a-1d2a-4bf3-9e15-cf3500724751',NULL,'01a2f9daa3ea7025832fb78972561ab1');
INSERT INTO leasehold_events VALUES(29,0,1799488185.3384196758,'6090ad66-5e83-45f2-b09b-b9ee283d5d3f',NULL,'01a2f9daa3fa7462bc40593afc7dd55e');
INSERT INTO leasehold_events VALUES(30,0,1799488185.4391663074,'6090ad66-5e83-45f2-b09b-b9ee283d5d3f',NULL,'01a2f9daa45f74bf86770c9353e17e9e');
INSERT INTO leasehold_events VALUES(31,0,1799488185.43932271,'f9e2d2d7-2d11-445b-9fa2-639fcddb07cd',NULL,'01a2f9daa45f74bf86770c947cca23ec');
INSERT INTO leasehold_events VALUES(32,0,1799488185.5024156569,'f0c0c002-61a6-4fd1-b0d1-0cfb2b8390d6','queued',NULL);
INSERT INTO leasehold_events VALUES(33,0,1799488185.6511480808,'88820b37-bb87-437c-b6d6-d823e62990c5','queued',NULL);
INSERT INTO leasehold_events VALUES(34,0,1799488185.6953120232,'6090ad66-5e83-45f2-b09b-b9ee283d5d3f',NULL,'01a2f9daa55f751a970f2a1be586fb22');
INSERT INTO leasehold_events VALUES(35,0,1799488185.8271784782,'f9e2d2d7-2d11-445b-9fa2-639fcddb07cd',NULL,'01a2f9daa5e370f397226c33c4dbac12');
INSERT INTO leasehold_events VALUES(36,0,1799488185.8419909477,'db3614d6-9fbd-44b1-bc30-3959945a8438','queued',NULL);
INSERT INTO leasehold_events VALUES(37,0,1799488185.8532805442,'6090ad66-5e83-45f2-b09b-b9ee283d5d3f',NULL,'01a2f9daa5fd767ea213389db7172150');
INSERT INTO leasehold_events VALUES(38,0,1799488185.9147999286,'6090ad66-5e83-45f2-b09b-b9ee283d5d3f',NULL,'01a2f9daa63a71698ee1fe2518a48a4e');
INSERT INTO leasehold_events VALUES(39,0,1799488185.9148712158,'db3614d6-9fbd-44b1-bc30-3959945a8438',NULL,'01a2f9daa63a71698ee1fe26a108a543');
INSERT INTO leasehold_events VALUES(40,0,1799488186.0324394702,'6090ad66-5e83-45f2-b09b-b9ee283d5d3f',NULL,'01a2f9daa6b077f281f7fbb08522f6f9');
INSERT INTO leasehold_events VALUES(41,0,1799488186.1538152694,'b919ee8d-ddb1-458e-84f9-c2b63b41293c','queued',NULL);
INSERT INTO leasehold_events VALUES(42,0,1799488186.2348921299,'db3614d6-9fbd-44b1-bc30-3959945a8438',NULL,'01a2f9daa77a77bebc045d0326255c35');
INSERT INTO leasehold_events VALUES(43,0,1799488186.2994773387,'b919ee8d-ddb1-458e-84f9-c2b63b41293c',NULL,'01a2f9daa7bb74f3937e9239ce748521');
INSERT INTO leasehold_events VALUES(44,0,1799488186.3935773372,'f0c0c002-61a6-4fd1-b0d1-0cfb2b8390d6',NULL,'01a2f9daa819761ca8dda4a82c5b82dd');
INSERT INTO leasehold_events VALUES(45,0,1799488186.7631037235,'b919ee8d-ddb1-458e-84f9-c2b63b41293c',NULL,'01a2f9daa98b72d6a934f1e9594bbc6d');
INSERT INTO leasehold_events VALUES(46,0,1799488186.9464380741,'30f7d538-6247-4307-b431-29e2aea4fded','queued',NULL);
INSERT INTO leasehold_events VALUES(47,0,1799488187.0402357578,'30f7d538-6247-4307-b431-29e2aea4fded',NULL,'01a2f9daaaa07282be042c33df7dd45f');
INSERT INTO leasehold_events VALUES(48,0,1799488187.346443653,'172aae45-198b-4078-9bc1-da9c8ff2d56e','queued',NULL);
INSERT INTO leasehold_events VALUES(49,0,1799488187.4664201736,'172aae45-198b-4078-9bc1-da9c8ff2d56e',NULL,'01a2f9daac4a70fda072c5b102cb6f39');
INSERT INTO leasehold_events VALUES(50,0,1799488187.8208119869,'079a1c22-01a5-44e9-a80e-b9a795a835fd','queued',NULL);
INSERT INTO leasehold_events VALUES(51,0,1799488187.8208119869,'f1f98839-9e4f-463e-a0ad-063465d13c3b','queued',NULL);
INSERT INTO leasehold_events VALUES(52,0,1799488188.1465744972,'079a1c22-01a5-44e9-a80e-b9a795a835fd',NULL,'01a2f9daaef27157bc86215778f5e408');
INSERT INTO leasehold_events VALUES(53,0,1799488188.1466650963,'f1f98839-9e4f-463e-a0ad-063465d13c3b',NULL,'01a2f9daaef27157bc86215834145266');
INSERT INTO leasehold_events VALUES(54,0,1799488188.4026169776,'079a1c22-01a5-44e9-a80e-b9a795a835fd',NULL,'01a2f9daaff2717192fa91eae22ada9a');
INSERT INTO leasehold_events VALUES(55,0,1799488188.4348137378,'f1f98839-9e4f-463e-a0ad-063465d13c3b',NULL,'01a2f9dab0127690af876761542f30d8');
INSERT INTO leasehold_events VALUES(56,0,1799488189.007948637,'8ebe8b98-d26a-457a-8ec7-203d64abae12','queued',NULL);
INSERT INTO leasehold_events VALUES(57,0,1799488189.1630842685,'8ebe8b98-d26a-457a-8ec7-203d64abae12',NULL,'01a2f9dab2eb733eb610c1c3ae2a7549');
INSERT INTO leasehold_events VALUES(58,0,1799488189.3780992031,'172aae45-198b-4078-9bc1-da9c8ff2d56e',NULL,'01a2f9dab3c27372b8e826c2c6c824e8');
INSERT INTO leasehold_events VALUES(59,0,1799488189.562940359,'30f7d538-6247-4307-b431-29e2aea4fded',NULL,'01a2f9dab47a7456a0cd7cc87871147b');
INSERT INTO leasehold_events VALUES(60,0,1799488190.5021286011,'8ebe8b98-d26a-457a-8ec7-203d64abae12',NULL,'01a2f9dab8267088bc058d4fbc9b40e3');
INSERT INTO leasehold_events VALUES(61,0,1799488190.496657133,'a0177d22-d93e-46f0-b0e1-2ec7d75e71be','queued',NULL);
INSERT INTO leasehold_events VALUES(62,0,1799488190.5548295974,'a0177d22-d93e-46f0-b0e1-2ec7d75e71be',NULL,'01a2f9dab85a72e9a3f409c3a964107b');
INSERT INTO leasehold_events VALUES(63,0,1799488191.8064990043,'a0177d22-d93e-46f0-b0e1-2ec7d75e71be',NULL,'01a2f9dabd3e7061a17cdfbba8b1ddbc');
INSERT INTO leasehold_events VALUES(64,0,1799488192.5831985473,'88820b37-bb87-437c-b6d6-d823e62990c5',NULL,'01a2f9dac047725d85303bb69b2c854f');
INSERT INTO leasehold_events VALUES(65,0,1799488196.7978606224,'369e8fad-f806-4959-a302-82468a8cbe03','queued',NULL);
INSERT INTO leasehold_events VALUES(66,0,1799488196.853014469,'369e8fad-f806-4959-a302-82468a8cbe03',NULL,'01a2f9dad0f57464be47685ffa65fa0e');
INSERT INTO leasehold_events VALUES(67,0,1799488196.9471271037,'369e8fad-f806-4959-a302-82468a8cbe03',NULL,'01a2f9dad1537599bc63500b96d84c81');
INSERT INTO leasehold_events VALUES(68,0,1799488197.2560186386,'75b0ff83-09ee-4653-aa24-1aed05d9a027','queued',NULL);
INSERT INTO leasehold_events VALUES(69,0,1799488197.3143155574,'75b0ff83-09ee-4653-aa24-1aed05d9a027',NULL,'01a2f9dad2c27074be639ba6b0db8a4b');
INSERT INTO leasehold_events VALUES(70,0,1799488197.3624434471,'75b0ff83-09ee-4653-aa24-1aed05d9a027',NULL,'01a2f9dad2f27193ad1c62b31c0eb2ce');
INSERT INTO leasehold_events VALUES(71,0,1799488197.74603343,'58852450-3c79-4ebc-bbab-d20a8e68384b','queued',NULL);
INSERT INTO leasehold_events VALUES(72,0,1799488197.74603343,'abe9a56c-5cc0-4895-a73f-ad4fdc90538f','queued',NULL);
INSERT INTO leasehold_events VALUES(73,0,1799488197.74603343,'ad77cbed-4606-476a-b1f1-9a1258550cc5','queued',NULL);
INSERT INTO leasehold_events VALUES(74,0,1799488198.6156480312,'ad77cbed-4606-476a-b1f1-9a1258550cc5',NULL,'01a2f9dad7d7756f915d2262b8b038fa');
INSERT INTO leasehold_events VALUES(75,0,1799488199.1936569213,'c1528a55-0144-49a3-91ef-049faa74f4f7','queued',NULL);
INSERT INTO leasehold_events VALUES(76,0,1799488199.2486832142,'c1528a55-0144-49a3-91ef-049faa74f4f7',NULL,'01a2f9dada507138a47fa00c03d00c15');
INSERT INTO leasehold_events VALUES(77,0,1799488199.3759241104,'d17378ec-ef71-43c6-a2fe-e4dd27d965d7','queued',NULL);
INSERT INTO leasehold_events VALUES(78,0,1799488199.3759241104,'d17378ec-ef71-43c6-a2fe-e4dd27d965d7',NULL,'01a2f9dadad077b1808c7676d8f8bef2');
INSERT INTO leasehold_events VALUES(79,0,1799488199.4605269431,'cf753231-282e-4058-9a2e-f04f82394d0b','queued',NULL);
INSERT INTO leasehold_events VALUES(80,0,1799488199.5483567714,'1637e49b-0291-446d-8d94-68f0ae4e1671','queued',NULL);
INSERT INTO leasehold_events VALUES(81,0,1799488199.6451323032,'f9304bed-4a71-435b-886b-f8cbb4fd3620','queued',NULL);
INSERT INTO leasehold_events VALUES(82,0,1799488199.7616000175,'ce961ffc-72c7-44d9-a3ad-eecb7258c61b','queued',NULL);
INSERT INTO leasehold_events VALUES(83,0,1799488199.7616000175,'ce961ffc-72c7-44d9-a3ad-eecb7258c61b',NULL,'01a2f9dadc5274bcbc887ea0faf48eea');
INSERT INTO leasehold_events VALUES(84,0,1799488200.4939432144,'fd6c2a8b-f495-4f93-99f4-a8c1c0bbaaae','queued',NULL);
INSERT INTO leasehold_events VALUES(85,0,1799488200.8864600658,'37c3961e-3543-4c13-8c13-2c86708e7623','queued',NULL);
INSERT INTO leasehold_events VALUES(86,0,1799488201.11352396,'020479ad-94db-4e69-b2ab-8f26c85137be','queued',NULL);
INSERT INTO leasehold_events VALUES(87,0,1799488201.11352396,'a6593f68-6879-4090-9fab-60678926fab5','queued',NULL);
INSERT INTO leasehold_events VALUES(88,0,1799488201.3777236937,'0cd37479-2fba-4d3d-97f3-64167af39cc3','queued',NULL);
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
INSERT INTO leasehold_limits VALUES('merge:main:d150ae06',1,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_limits VALUES('merge:main:d6f663a1',1,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_limits VALUES('batch:pending:08eefb8f',1,NULL,NULL,NULL,NULL,NULL);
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
INSERT INTO leasehold_dependencies VALUES('ce961ffc-72c7-44d9-a3ad-eecb7258c61b','f9304bed-4a71-435b-886b-f8cbb4fd3620',1,NULL);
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
INSERT INTO leasehold_schedules VALUES('nightly','0 2 * * *','UTC',3600.0,0.0,'skip','{"spec": {"action_kind": "command", "args": {"action_command": "true"}, "execution_target": "host", "required_capabilities": ["leasehold:permitted", "leasehold:env"], "concurrency_key": null, "library_ref": null, "library_content_hash": null}, "settings": {"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/501e7b5586f6c000f19e3d33e254ab71/01a2f9da9e17728c9eac00c8bd38d57e"}, "name": "nightly", "priority": 0, "submitter": "user-a@host-a"}',NULL,NULL,1799488183.8444385528,1799546400.0,1799488183.9568722248,NULL,NULL,NULL);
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
INSERT INTO leasehold_attempts VALUES('079a1c22-01a5-44e9-a80e-b9a795a835fd',1,'c04a5d1b:d1f971e3',1799488188.4026169776,'task',0,NULL,0,0.00094600000000000000928,0.0,19276,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('172aae45-198b-4078-9bc1-da9c8ff2d56e',1,'c04a5d1b:d1f971e3',1799488188.3215229512,'task',1,NULL,0,0.02630000000000000046,0.030959000000000000407,36540,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('30f7d538-6247-4307-b431-29e2aea4fded',1,'c04a5d1b:d1f971e3',1799488188.3603520393,'task',0,NULL,0,0.10093000000000000582,0.052722999999999999032,39944,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('369e8fad-f806-4959-a302-82468a8cbe03',1,'c04a5d1b:d1f971e3',1799488196.9471271037,'task',NULL,9,0,0.0015349999999999999061,0.0,19148,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('410dd9db-2e1a-4e1b-aae7-a46ae8245f99',1,'c04a5d1b:d1f971e3',1799488184.8264203071,'task',0,NULL,0,0.0013920000000000000081,0.0,22092,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('5e76049a-1d2a-4bf3-9e15-cf3500724751',1,'c04a5d1b:d1f971e3',1799488185.3223991393,'timeout',NULL,15,0,0.0046490000000000003543,0.0,22092,1,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('6090ad66-5e83-45f2-b09b-b9ee283d5d3f',1,'c04a5d1b:d1f971e3',1799488185.1035912037,'task',1,NULL,0,0.0016639999999999998975,0.0,22092,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('6090ad66-5e83-45f2-b09b-b9ee283d5d3f',2,'c04a5d1b:d1f971e3',1799488185.6953120232,'task',1,NULL,0,0.0,0.0027750000000000001228,19276,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('6090ad66-5e83-45f2-b09b-b9ee283d5d3f',3,'c04a5d1b:d1f971e3',1799488186.0324394702,'task',1,NULL,0,0.0016639999999999998975,0.0,22348,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('669963d1-0bc9-4897-9250-c795094d62ef',1,'c04a5d1b:d1f971e3',1799488184.2188062667,'task',0,NULL,0,0.0,0.0019330000000000000393,19276,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('75b0ff83-09ee-4653-aa24-1aed05d9a027',1,'c04a5d1b:d1f971e3',1799488197.3624434471,'task',1,NULL,0,0.0013489999999999999387,0.0,21836,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('8ebe8b98-d26a-457a-8ec7-203d64abae12',1,'c04a5d1b:d1f971e3',1799488190.5021286011,'task',0,NULL,0,0.11096000000000000307,0.056653000000000001967,40876,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('91c19741-221a-448e-933c-57890e6b3028',1,'c04a5d1b:d1f971e3',1799488184.782185316,'task',7,NULL,0,0.001758000000000000014,0.0,22092,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('a0177d22-d93e-46f0-b0e1-2ec7d75e71be',1,'c04a5d1b:d1f971e3',1799488191.8064990043,'task',0,NULL,0,0.093613000000000001765,0.06073300000000000226,40916,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('b919ee8d-ddb1-458e-84f9-c2b63b41293c',1,'c04a5d1b:d1f971e3',1799488186.7631037235,'task',0,NULL,0,0.02352100000000000024,0.0070140000000000002691,19404,0,3000,300,0.017999999999999998639);
INSERT INTO leasehold_attempts VALUES('bbbf7ede-0587-4950-8775-83ddc5185d98',1,'c04a5d1b:d1f971e3',1799488184.5547554492,'task',0,NULL,0,0.0015519999999999999941,0.0,21964,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('db3614d6-9fbd-44b1-bc30-3959945a8438',1,'c04a5d1b:d1f971e3',1799488186.2348921299,'task',1,NULL,0,0.020472000000000000613,0.021042000000000001674,37464,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('f1f98839-9e4f-463e-a0ad-063465d13c3b',1,'c04a5d1b:d1f971e3',1799488188.4348137378,'task',0,NULL,0,0.0011429999999999999188,0.0,19276,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('f269656d-892a-4cc7-985a-493687064ac3',1,'c04a5d1b:d1f971e3',1799488184.9858248234,'task',NULL,9,0,0.0025140000000000001754,0.0,22092,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('f9e2d2d7-2d11-445b-9fa2-639fcddb07cd',1,'c04a5d1b:d1f971e3',1799488185.8271784782,'task',0,NULL,0,0.017209999999999999603,0.0081820000000000000367,39972,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('fe35e4a4-781e-4018-ad63-e4f09e54578a',1,'c04a5d1b:d1f971e3',1799488184.3908638954,'task',0,NULL,0,0.0033180000000000002026,0.0,21964,0,NULL,NULL,NULL);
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
INSERT INTO leasehold_agent_runs VALUES('b919ee8d-ddb1-458e-84f9-c2b63b41293c',1,1799488186.7385015487,'claude','894c178f-0ef8-4ab0-9469-a923df4fdecc',replace('The work is done.\n\n- first finding\n- second finding','\n',char(10)),'[]',NULL,0,NULL,'key');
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
INSERT INTO leasehold_conversations VALUES('b919ee8d-ddb1-458e-84f9-c2b63b41293c','894c178f-0ef8-4ab0-9469-a923df4fdecc',NULL,'/fixture',3000,300,0.017999999999999998639);
CREATE TABLE leasehold_replies (
  task_id      TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  conversation TEXT NOT NULL
);
INSERT INTO leasehold_replies VALUES('37c3961e-3543-4c13-8c13-2c86708e7623','b919ee8d-ddb1-458e-84f9-c2b63b41293c');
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
INSERT INTO leasehold_worktrees VALUES('30f7d538-6247-4307-b431-29e2aea4fded',1,'30f7d538-6247-4307-b431-29e2aea4fded','c04a5d1b','host-a','/fixture/shop','/fixture/state/worktrees/30f7d538-c17d870a','8672bf826537a12328ea8b49708589b6b26160b7','main','leasehold/typo','6e9fea671e1926510a2d657084fa1ed6f438a179',1,1,1,1,'removed',NULL,NULL,1799488189.5095891952,'{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "README", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/README b/README\nindex 16984df..41d25f5 100644\n--- a/README\n+++ b/README\n@@ -1 +1 @@\n-teh\n+the\n", "is_truncated": false}',NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_worktrees VALUES('172aae45-198b-4078-9bc1-da9c8ff2d56e',1,'172aae45-198b-4078-9bc1-da9c8ff2d56e','c04a5d1b','host-a','/fixture/shop','/fixture/state/worktrees/172aae45-6161ddd9','8672bf826537a12328ea8b49708589b6b26160b7','main','leasehold/172aae45','7cada59e365a6110303163012ab1a95985649b55',1,1,0,0,'removed',NULL,NULL,1799488189.5908858776,'{"stat": {"files": 1, "insertions": 0, "deletions": 0}, "files": [{"path": "broken", "old_path": null, "insertions": 0, "deletions": 0}], "patch": "diff --git a/broken b/broken\nnew file mode 100644\nindex 0000000..e69de29\n", "is_truncated": false}',NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_worktrees VALUES('8ebe8b98-d26a-457a-8ec7-203d64abae12',1,'8ebe8b98-d26a-457a-8ec7-203d64abae12','c04a5d1b','host-a','/fixture/site','/fixture/state/worktrees/8ebe8b98-fbb99ce0','ef7f08898794ee237df2673ea4c0bdbd589d684e','main','leasehold/title','fc58ba3078d41b25265dc61915b2560e14ca1432',1,1,1,1,'removed',NULL,NULL,1799488190.458215475,'{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "index", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/index b/index\nindex 5e72f75..2fd89ce 100644\n--- a/index\n+++ b/index\n@@ -1 +1 @@\n-home\n+Home\n", "is_truncated": false}',NULL,NULL,NULL,NULL,NULL,NULL);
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
, submitter TEXT, repository TEXT, appended_at REAL, notes JSON);
INSERT INTO leasehold_batches VALUES('eba8a13c-ba05-44c5-b5d1-c3b966f1c856','sweep','echo acc 0.{n}','["n"]',1799488187.8208119869,NULL,NULL,NULL,0,0,NULL,0,1799488188.4348137378,'completed','user-a@host-a','',NULL,NULL);
INSERT INTO leasehold_batches VALUES('db45066d-5df5-42ab-9c88-0cef8a040867','todo','claude {line}','["line"]',1799488197.74603343,NULL,NULL,NULL,0,0,NULL,0,NULL,NULL,'user-a@host-a','/fixture/site',1799488198.6156480312,'{"host-a:/fixture/site:main:/fixture/site/TODO.md": [13855991318233192903]}');
INSERT INTO leasehold_batches VALUES('08eefb8f-d2f7-4483-87f5-a42b0742c5fc','pending','echo acc 0.{n}','["n"]',1799488201.11352396,'batch:pending:08eefb8f',1,NULL,0,0,NULL,0,NULL,NULL,'user-a@host-a','',NULL,NULL);
CREATE TABLE leasehold_batch_tasks (
  batch_id   TEXT NOT NULL,
  number     INTEGER NOT NULL,
  task_id    TEXT NOT NULL,
  status     TEXT NOT NULL,
  parameters JSON NOT NULL, discarded_id TEXT, follows INTEGER, source TEXT, withdrawn_id TEXT,
  PRIMARY KEY (batch_id, number)
) WITHOUT ROWID;
INSERT INTO leasehold_batch_tasks VALUES('08eefb8f-d2f7-4483-87f5-a42b0742c5fc',1,'020479ad-94db-4e69-b2ab-8f26c85137be','queued','["1"]',NULL,NULL,NULL,NULL);
INSERT INTO leasehold_batch_tasks VALUES('08eefb8f-d2f7-4483-87f5-a42b0742c5fc',2,'a6593f68-6879-4090-9fab-60678926fab5','queued','["2"]',NULL,NULL,NULL,NULL);
INSERT INTO leasehold_batch_tasks VALUES('db45066d-5df5-42ab-9c88-0cef8a040867',1,'58852450-3c79-4ebc-bbab-d20a8e68384b','queued','["1. [ ] Add a menu"]',NULL,NULL,'host-a:/fixture/site:main:/fixture/site/TODO.md',NULL);
INSERT INTO leasehold_batch_tasks VALUES('db45066d-5df5-42ab-9c88-0cef8a040867',2,'abe9a56c-5cc0-4895-a73f-ad4fdc90538f','queued','["2. [ ] Style it"]',NULL,1,'host-a:/fixture/site:main:/fixture/site/TODO.md',NULL);
INSERT INTO leasehold_batch_tasks VALUES('db45066d-5df5-42ab-9c88-0cef8a040867',3,'ad77cbed-4606-476a-b1f1-9a1258550cc5','cancelled','["3. [ ] Drop it"]',NULL,2,'host-a:/fixture/site:main:/fixture/site/TODO.md','ad77cbed-4606-476a-b1f1-9a1258550cc5');
INSERT INTO leasehold_batch_tasks VALUES('eba8a13c-ba05-44c5-b5d1-c3b966f1c856',1,'079a1c22-01a5-44e9-a80e-b9a795a835fd','completed','["1"]',NULL,NULL,NULL,NULL);
INSERT INTO leasehold_batch_tasks VALUES('eba8a13c-ba05-44c5-b5d1-c3b966f1c856',2,'f1f98839-9e4f-463e-a0ad-063465d13c3b','completed','["2"]',NULL,NULL,NULL,NULL);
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
INSERT INTO leasehold_results VALUES('a0177d22-d93e-46f0-b0e1-2ec7d75e71be',NULL,'merge:main:d150ae06',NULL,NULL,NULL,NULL);
INSERT INTO leasehold_results VALUES('8ebe8b98-d26a-457a-8ec7-203d64abae12','a0177d22-d93e-46f0-b0e1-2ec7d75e71be',NULL,'dd6577f297ad9117a1abdf69a50aa3e3a66caeb1',NULL,NULL,NULL);
INSERT INTO leasehold_results VALUES('172aae45-198b-4078-9bc1-da9c8ff2d56e',NULL,NULL,NULL,1799488200.178223133,NULL,NULL);
INSERT INTO leasehold_results VALUES('fd6c2a8b-f495-4f93-99f4-a8c1c0bbaaae',NULL,'merge:main:d6f663a1',NULL,NULL,NULL,NULL);
INSERT INTO leasehold_results VALUES('30f7d538-6247-4307-b431-29e2aea4fded','fd6c2a8b-f495-4f93-99f4-a8c1c0bbaaae',NULL,NULL,NULL,NULL,NULL);
CREATE TABLE leasehold_task_results (
  task_id TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  fields  JSON NOT NULL
);
INSERT INTO leasehold_task_results VALUES('079a1c22-01a5-44e9-a80e-b9a795a835fd','{"acc": 0.1}');
INSERT INTO leasehold_task_results VALUES('f1f98839-9e4f-463e-a0ad-063465d13c3b','{"acc": 0.2}');
CREATE TABLE leasehold_task_pauses (
  id     TEXT NOT NULL PRIMARY KEY,
  since  REAL NOT NULL,
  source TEXT NOT NULL,
  actor  TEXT NOT NULL,
  reason TEXT
);
INSERT INTO leasehold_task_pauses VALUES('d17378ec-ef71-43c6-a2fe-e4dd27d965d7',1799488199.8712332248,'operator','user-a@host-a',NULL);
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
