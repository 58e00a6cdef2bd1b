PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE leasehold_migrations (version TEXT NOT NULL PRIMARY KEY, run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP);
INSERT INTO leasehold_migrations VALUES('20261217000001','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261217000002','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261217000003','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261223000004','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261223000005','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261224000006','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261225000007','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261225000008','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261225000009','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261226000010','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261226000011','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261226000012','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261226000013','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261226000014','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261226000015','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261226000016','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261226000017','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261227000018','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261230000019','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261230000020','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261231000021','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20261231000022','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20270101000023','2027-01-03 10:13:32');
INSERT INTO leasehold_migrations VALUES('20270102000024','2027-01-03 10:13:32');
CREATE TABLE __diesel_schema_migrations (
       version VARCHAR(50) PRIMARY KEY NOT NULL,
       run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP
);
INSERT INTO __diesel_schema_migrations VALUES('000-leasehold-0.2','2027-01-03 10:13:32');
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
INSERT INTO schedule_runs VALUES('77467da0-a72e-4409-ab41-b660e5e7c39f',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo hello"]}','completed',0,NULL,0,1798971213.7491352557,1798971213.8480336666,NULL,1798971213.7491352557,1798971213.8480336666,'run.completed.ok','task execution completed','[]',11798971213.749135971,'18a8fc9d:8267ee23',1798971223.8187761306,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('19d176b8-d617-46d5-9085-3890f9ffbdad',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1798971213.8823821543,1798971213.9937872886,NULL,1798971213.8823821543,1798971213.9937872886,'run.completed.ok','task execution completed','[]',11798971213.882381438,'18a8fc9d:8267ee23',1798971223.9558768272,NULL,1,'["limit:account"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('84dac6ed-fc9d-4a01-95e9-07cf8279ff17',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1798971213.9977080821,1798971214.0588495731,NULL,1798971213.9977080821,1798971214.0588495731,'run.completed.ok','task execution completed','[]',11798971213.997707367,'18a8fc9d:8267ee23',1798971224.0403547287,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('ef2d26a2-3de8-48d9-9ae7-6ed686428b73',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "exit 7"]}','failed',7,NULL,0,1798971214.0542228222,1798971214.1250956058,'exit code 7',1798971214.0542228222,1798971214.1250956058,'run.failed.exit_nonzero','exit code 7','[]',11798971214.054222106,'18a8fc9d:8267ee23',1798971224.0781531334,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('74f14875-d875-47eb-a2f5-d5e2e23b96d9',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1798971214.1229465007,1798971214.2256264687,NULL,1798971214.1229465007,1798971214.2256264687,'run.completed.ok','task execution completed','[]',11798971214.122945785,'18a8fc9d:8267ee23',1798971224.1762652397,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('53c22882-1069-461f-85b9-2c5417a44382',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}','failed',-9,NULL,0,1798971214.2145285606,1798971214.3220136165,'exit code -9',1798971214.2145285606,1798971214.3220136165,'run.failed.exit_nonzero','exit code -9','[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]',11798971214.214529037,'18a8fc9d:8267ee23',1798971224.2600824832,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('56263f4a-8ee0-4a48-b3e5-e18ce66532ac',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "false"]}','failed',1,NULL,0,1798971214.2971878051,1798971215.0591390132,'exit code 1',1798971214.2971878051,1798971215.0591390132,'run.failed.exit_nonzero','exit code 1','[]',11798971214.297187805,'18a8fc9d:8267ee23',1798971224.9337065219,NULL,3,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('a05c3d75-31ea-4a12-95d6-de16099174b5',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "sleep 60"]}','timed_out',NULL,NULL,0,1798971214.4105126858,1798971214.661359787,NULL,1798971214.4105126858,1798971214.661359787,'run.timed_out.deadline','the task took longer than its 0.1 s','[]',11798971214.410512923,'18a8fc9d:8267ee23',1798971224.4765992164,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('1e572fe8-6c74-4877-9521-23340d2b5d39',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','failed',0,NULL,0,1798971214.495386362,1798971214.8202433585,replace('exit code 0, but the contract is not met: the check "false" ended with exit code 1\nexit code 1','\n',char(10)),1798971214.495386362,1798971214.8202433585,'run.failed.contract_unmet','exit code 0, but the contract is not met: the check "false" ended with exit code 1','[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\"false\"", "timeout": 60.0, "end": {"failed": 1}}}}}]',11798971214.495386123,'18a8fc9d:8267ee23',1798971224.5390546321,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('0c0dce8f-a70d-4178-ba30-e1267453919e',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','skipped',NULL,NULL,0,1798971214.7028243541,1798971215.5874168872,NULL,1798971214.7028243541,1798971215.5874168872,'run.skipped.expired','expired before it started','[]',11798971214.702823639,NULL,NULL,NULL,0,'["leasehold", "nobody"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('339c6db9-9c69-49dc-aeae-4cadf35597e9',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','cancelled',NULL,NULL,0,1798971214.8313560485,1798971219.3685269356,NULL,1798971214.8313560485,1798971219.3685269356,'run.cancelled.orchestrator','task application cancelled before lease','[]',11798971214.831356048,NULL,NULL,NULL,0,'["leasehold", "nobody"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('7fe79923-46ec-4efc-837b-8606ffbbe2e5',NULL,NULL,'{}','workflow','{"steps": [{"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "true"]}}, {"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "false"]}}]}','failed',1,NULL,0,1798971214.9324860573,1798971215.2088024616,'step 2: exit code 1',1798971214.9324860573,1798971215.2088024616,'run.failed.exit_nonzero','step 2: exit code 1','[]',11798971214.932485579,'18a8fc9d:8267ee23',1798971224.9997832774,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('c68803f5-f507-4294-9d16-e7e847da56e1',NULL,NULL,'{}','claude','{"prompt": "hello"}','completed',0,NULL,0,1798971215.1196417808,1798971215.5111055374,NULL,1798971215.1196417808,1798971215.5111055374,'run.completed.ok','task execution completed','[]',11798971215.119642257,'18a8fc9d:8267ee23',1798971225.2384579181,NULL,1,'["leasehold:permitted", "limit:claude", "leasehold:agents", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('abcb8749-c0da-4690-bd27-128bc0c3e206',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo the >README"]}','completed',0,NULL,0,1798971215.6681330204,1798971217.3494021893,NULL,1798971215.6681330204,1798971217.3494021893,'run.completed.ok','task execution completed','[]',11798971215.668132781,'18a8fc9d:8267ee23',1798971225.950302124,NULL,1,'["leasehold:permitted", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('d29e44d0-af8f-4c78-8109-3a82bb3fa1f0',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "touch broken; false"]}','failed',1,NULL,0,1798971215.9310023785,1798971216.325747013,'exit code 1',1798971215.9310023785,1798971217.2908308505,'run.failed.exit_nonzero','exit code 1','[]',11798971215.931001663,'18a8fc9d:8267ee23',1798971225.9959757328,NULL,1,'["leasehold:permitted", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('95f979ee-94cc-4960-a8bc-1ee2ef01cb57',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}','completed',0,NULL,0,1798971216.1020185947,1798971216.3222937584,NULL,1798971216.1020185947,1798971216.3222937584,'run.completed.ok','task execution completed','[]',11798971216.102018356,'18a8fc9d:8267ee23',1798971226.22458601,NULL,1,'["leasehold:permitted", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('f7b55094-4710-4358-80be-7277a72f9270',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}','completed',0,NULL,0,1798971216.1020185947,1798971216.3165805339,NULL,1798971216.1020185947,1798971216.3165805339,'run.completed.ok','task execution completed','[]',11798971216.102018356,'18a8fc9d:8267ee23',1798971226.224664688,NULL,1,'["leasehold:permitted", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('0c0728f6-ba78-4a5b-bec4-3f6defe91598',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo Home >index"]}','completed',0,NULL,0,1798971216.9621591568,1798971218.0832717418,NULL,1798971216.9621591568,1798971218.0832717418,'run.completed.ok','task execution completed','[]',11798971216.962158203,'18a8fc9d:8267ee23',1798971227.3699460029,NULL,1,'["leasehold:permitted", "leasehold:option:merge", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('8156d1f6-c511-4304-a65b-546aee6e9436',NULL,NULL,'{}','leasehold:merge','{"task": "0c0728f6-ba78-4a5b-bec4-3f6defe91598", "name": "title", "base_branch": "main", "limit": "merge:main:d92836e9", "is_revert": false, "is_restored": false, "accepted": null, "repairs": 0, "obstacle": ""}','completed',0,NULL,0,1798971218.0811207294,1798971218.7521791458,NULL,1798971218.0811207294,1798971218.7521791458,'run.completed.ok','merged into leasehold-merged/main; check passed','[]',11798971216.962158203,'18a8fc9d:8267ee23',1798971228.1490421295,NULL,1,'["leasehold:permitted", "limit:merge:main:d92836e9", "leasehold:option:merge", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('9b47cca2-18b8-4549-bb6f-5a3c006aa7cf',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}','failed',-9,'53c22882-1069-461f-85b9-2c5417a44382',1,1798971223.3701055049,1798971223.5262408256,'exit code -9',1798971223.3701055049,1798971223.5262408256,'run.failed.exit_nonzero','exit code -9','[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]',11798971223.370105743,'18a8fc9d:8267ee23',1798971233.4577472209,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('11d4667d-f080-4907-af7c-c893d42ff530',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "false"]}','retry_wait',NULL,NULL,0,1798971223.772343874,NULL,NULL,1798971223.772343874,1798971223.8828523159,'run.retry_wait.backoff','failure 1 of 2 (exit code 1): next attempt in 2863432.7 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]',11798971223.772344589,NULL,NULL,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('2b4c4d10-c174-4c84-85ff-2e482c11089d',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$FIXTURE_ENDS\" ] || { echo >started; sleep 60; }"]}','running',NULL,NULL,0,1798971224.1233999728,NULL,NULL,1798971224.1233999728,1798971224.1583447456,'run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]',11798971224.123399734,'18a8fc9d:8267ee23',1798971234.1583459376,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('eef97b66-5e16-4866-a204-0093145360eb',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','waiting_dependency',NULL,NULL,0,1798971224.278175354,NULL,NULL,1798971224.278175354,1798971224.278175354,'run.waiting_dependency.not_before','waiting for its start time','[]',11798971224.278175354,NULL,NULL,NULL,0,'["leasehold", "leasehold:paused"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('d8b4646d-9905-42ef-bd85-25d49e62d7d7',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','queued',NULL,NULL,0,1798971224.4081413746,NULL,NULL,1798971224.4081413746,NULL,NULL,NULL,NULL,11798971224.408142089,NULL,NULL,'host-a:gpu-exclusive',0,'["leasehold", "gpu-exclusive"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('67e1c3d8-c176-4b88-af8a-26185cf898b3',NULL,NULL,'{}','agent','{"action_prompt": "tidy up"}','queued',NULL,NULL,0,1798971224.488935709,NULL,NULL,1798971224.488935709,NULL,NULL,NULL,NULL,1798971224.488935709,NULL,NULL,NULL,0,'[]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('e8fe2725-4df8-4dcf-8784-fba2a7fa1550',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$COLOUR\" = blue ]"]}','queued',NULL,NULL,0,1798971224.5398242472,NULL,NULL,1798971224.5398242472,NULL,NULL,NULL,NULL,11798971224.539823532,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('37d4b380-54ae-4360-94bf-dd329e1b865d',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','waiting_dependency',NULL,NULL,0,1798971224.6465225219,NULL,NULL,1798971224.6465225219,1798971224.6465225219,'run.waiting_dependency.tasks','waiting for its dependencies','[]',11798971224.646522522,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('65a41297-6593-4a34-8dca-cb16f7bd9361',NULL,NULL,'{}','leasehold:merge','{"task": "abcb8749-c0da-4690-bd27-128bc0c3e206", "name": "typo", "base_branch": "main", "limit": "merge:main:d8f5c99e", "is_revert": false, "is_restored": false, "accepted": "", "repairs": 0, "obstacle": ""}','queued',NULL,NULL,0,1798971225.4597418308,NULL,NULL,1798971225.4597418308,NULL,NULL,NULL,NULL,11798971225.459741592,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:merge:main:d8f5c99e", "leasehold:option:merge", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('4fa770aa-b5dc-4a16-97cd-7d933eb5b6b7',NULL,NULL,'{}','claude','{"prompt": "once more"}','queued',NULL,NULL,0,1798971225.8233354091,NULL,NULL,1798971225.8233354091,NULL,NULL,NULL,NULL,11798971225.823335647,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:claude", "leasehold:agents", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('6b6a77a4-d458-4751-8778-7a3405602292',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}','queued',NULL,NULL,0,1798971225.8882555962,NULL,NULL,1798971225.8882555962,NULL,NULL,NULL,NULL,11798971225.888256073,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:batch:pending:c55f7a97", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('c4a5b492-0b47-423c-8570-58304d1ba821',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}','queued',NULL,NULL,0,1798971225.8882555962,NULL,NULL,1798971225.8882555962,NULL,NULL,NULL,NULL,11798971225.888256073,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:batch:pending:c55f7a97", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('15f15af7-1155-47fe-a294-9f703d3b55b6',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$SHAPE\" = round ]"]}','queued',NULL,NULL,0,1798971226.0898013115,NULL,NULL,1798971226.0898013115,NULL,NULL,NULL,NULL,11798971226.089801788,NULL,NULL,NULL,0,'["leasehold:permitted", "leasehold:env"]','host',NULL,NULL);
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
INSERT INTO status_transitions VALUES('01a2db0a441e7373ba6794429285a9a7','schedule_run','ea980cd5-3bb4-4f24-8db2-63579a71301c','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971212.8305101394,'{}');
INSERT INTO status_transitions VALUES('01a2db0a445b72ceabc5c108ec453712','schedule_run','ea980cd5-3bb4-4f24-8db2-63579a71301c','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798971212.8917090892,'{}');
INSERT INTO status_transitions VALUES('01a2db0a47fa7680b9c7b62a8171cca5','schedule_run','77467da0-a72e-4409-ab41-b660e5e7c39f','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971213.8187749385,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4818721c893bd4241c8c1e53','schedule_run','77467da0-a72e-4409-ab41-b660e5e7c39f','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798971213.8480336666,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4883705b9639ce9c2cad30f2','schedule_run','19d176b8-d617-46d5-9085-3890f9ffbdad','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971213.9558751583,'{}');
INSERT INTO status_transitions VALUES('01a2db0a48a9767d890199541516fed0','schedule_run','19d176b8-d617-46d5-9085-3890f9ffbdad','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798971213.9937872886,'{}');
INSERT INTO status_transitions VALUES('01a2db0a48d8706a9000798dfa6da76d','schedule_run','84dac6ed-fc9d-4a01-95e9-07cf8279ff17','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971214.0403525829,'{}');
INSERT INTO status_transitions VALUES('01a2db0a48ea71c0b62c1f76f9b86fef','schedule_run','84dac6ed-fc9d-4a01-95e9-07cf8279ff17','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798971214.0588495731,'{}');
INSERT INTO status_transitions VALUES('01a2db0a48fe76f5a6cb7a50fc8b90bd','schedule_run','ef2d26a2-3de8-48d9-9ae7-6ed686428b73','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971214.078151226,'{}');
INSERT INTO status_transitions VALUES('01a2db0a492d76fc99e93e4c44972a9d','schedule_run','ef2d26a2-3de8-48d9-9ae7-6ed686428b73','running','failed','run.failed.exit_nonzero','exit code 7','[]','system','task_worker',1798971214.1250956058,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4960717e8c1e1335ae3b498c','schedule_run','74f14875-d875-47eb-a2f5-d5e2e23b96d9','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971214.1762630939,'{}');
INSERT INTO status_transitions VALUES('01a2db0a496174cb9de8f974077c414e','dispatch','01a2db0a492d76fc99e93e4c44972a9d','pending','delivering','dispatch.delivering.attempt','attempt 1 of 12 by 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971214.177665472,'{}');
INSERT INTO status_transitions VALUES('01a2db0a49917478bd4a70af090ff634','schedule_run','74f14875-d875-47eb-a2f5-d5e2e23b96d9','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798971214.2256264687,'{}');
INSERT INTO status_transitions VALUES('01a2db0a499c733799cc2d7f371a4820','dispatch','01a2db0a492d76fc99e93e4c44972a9d','delivering','delivered','dispatch.delivered.transport_ok','the receiver accepted it','[]','system','18a8fc9d:8267ee23',1798971214.2368044852,'{}');
INSERT INTO status_transitions VALUES('01a2db0a49b3755ea21d142a3150cc31','dispatch','01a2db0a49917478bd4a70af090ff634','pending','delivering','dispatch.delivering.attempt','attempt 1 of 1 by 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971214.2591593266,'{}');
INSERT INTO status_transitions VALUES('01a2db0a49b4703b82cbefeedc40dd72','schedule_run','53c22882-1069-461f-85b9-2c5417a44382','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971214.2600812912,'{}');
INSERT INTO status_transitions VALUES('01a2db0a49db75d8ac4110af36f2a4c0','dispatch','01a2db0a49917478bd4a70af090ff634','delivering','dead_letter','dispatch.dead_letter.max_attempts','exit code 1','[]','system','18a8fc9d:8267ee23',1798971214.2990093231,'{}');
INSERT INTO status_transitions VALUES('01a2db0a49f2738fb0cf77b17e2a2c81','schedule_run','53c22882-1069-461f-85b9-2c5417a44382','running','failed','run.failed.exit_nonzero','exit code -9','[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]','system','task_worker',1798971214.3220136165,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4a5370ff8e14443063e79702','schedule_run','56263f4a-8ee0-4a48-b3e5-e18ce66532ac','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971214.4190456867,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4a8c74c9acd479f64195018f','schedule_run','a05c3d75-31ea-4a12-95d6-de16099174b5','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971214.4765975475,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4a9d74cf95052682877e8bbf','schedule_run','56263f4a-8ee0-4a48-b3e5-e18ce66532ac','running','retry_wait','run.retry_wait.backoff','failure 1 of 3 (exit code 1): next attempt in 0.0 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]','system','task_worker',1798971214.4931774139,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4acb743ab0026ae206261a90','schedule_run','1e572fe8-6c74-4877-9521-23340d2b5d39','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971214.539052248,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4b457346b10942321fd801e4','schedule_run','a05c3d75-31ea-4a12-95d6-de16099174b5','running','timed_out','run.timed_out.deadline','the task took longer than its 0.1 s','[]','system','task_worker',1798971214.661359787,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4b5a72ea89fc81441993e2ad','schedule_run','56263f4a-8ee0-4a48-b3e5-e18ce66532ac','retry_wait','queued','run.queued.retry_due','backoff elapsed','[]','system','task_worker',1798971214.6824696064,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4b8674128951862b781bfefd','schedule_run','56263f4a-8ee0-4a48-b3e5-e18ce66532ac','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971214.7269916533,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4be477e7b1dbc01522972bb7','schedule_run','1e572fe8-6c74-4877-9521-23340d2b5d39','running','failed','run.failed.contract_unmet','exit code 0, but the contract is not met: the check "false" ended with exit code 1','[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\"false\"", "timeout": 60.0, "end": {"failed": 1}}}}}]','system','task_worker',1798971214.8202433585,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4beb75b7985ed3ecdd95dbf4','schedule_run','56263f4a-8ee0-4a48-b3e5-e18ce66532ac','running','retry_wait','run.retry_wait.backoff','failure 2 of 3 (exit code 1): next attempt in 0.0 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]','system','task_worker',1798971214.8278739452,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4c1b71c8a5131bbd44b7a64f','schedule_run','56263f4a-8ee0-4a48-b3e5-e18ce66532ac','retry_wait','queued','run.queued.retry_due','backoff elapsed','[]','system','task_worker',1798971214.8755176067,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4c5573a2a1a22102a34e13f2','schedule_run','56263f4a-8ee0-4a48-b3e5-e18ce66532ac','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971214.9337034225,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4c97768ab473ade63336db93','schedule_run','7fe79923-46ec-4efc-837b-8606ffbbe2e5','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971214.9997808932,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4cd37374a6cd043ffe098802','schedule_run','56263f4a-8ee0-4a48-b3e5-e18ce66532ac','running','failed','run.failed.exit_nonzero','exit code 1','[]','system','task_worker',1798971215.0591390132,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4d68742eba13690c4389f9b8','schedule_run','7fe79923-46ec-4efc-837b-8606ffbbe2e5','running','failed','run.failed.exit_nonzero','step 2: exit code 1','[]','system','task_worker',1798971215.2088024616,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4d86703583b1146848cafe75','schedule_run','c68803f5-f507-4294-9d16-e7e847da56e1','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971215.2384564876,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4e977384baad5a844164fdd5','schedule_run','c68803f5-f507-4294-9d16-e7e847da56e1','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798971215.5111055374,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4ee372d49e10d803755daa68','schedule_run','0c0dce8f-a70d-4178-ba30-e1267453919e','queued','skipped','run.skipped.expired','expired before it started','[]','system','task_worker',1798971215.5874168872,'{}');
INSERT INTO status_transitions VALUES('01a2db0a4f6c752e9c03dd586c5805fe','schedule_run','abcb8749-c0da-4690-bd27-128bc0c3e206','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971215.7243249416,'{}');
INSERT INTO status_transitions VALUES('01a2db0a507b72a7865307fffb37d768','schedule_run','d29e44d0-af8f-4c78-8109-3a82bb3fa1f0','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971215.9959731102,'{}');
INSERT INTO status_transitions VALUES('01a2db0a516075f2ba8d36e7045369e9','schedule_run','95f979ee-94cc-4960-a8bc-1ee2ef01cb57','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971216.2245841026,'{}');
INSERT INTO status_transitions VALUES('01a2db0a516075f2ba8d36e8ccdb176a','schedule_run','f7b55094-4710-4358-80be-7277a72f9270','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971216.2246644497,'{}');
INSERT INTO status_transitions VALUES('01a2db0a51bc741284999d677ae16dd5','schedule_run','f7b55094-4710-4358-80be-7277a72f9270','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798971216.3165805339,'{}');
INSERT INTO status_transitions VALUES('01a2db0a51c2779d889eadecb56da529','schedule_run','95f979ee-94cc-4960-a8bc-1ee2ef01cb57','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798971216.3222937584,'{}');
INSERT INTO status_transitions VALUES('01a2db0a558a7553ac1b344b37a265ec','schedule_run','d29e44d0-af8f-4c78-8109-3a82bb3fa1f0','running','failed','run.failed.exit_nonzero','exit code 1','[]','system','task_worker',1798971217.2908308505,'{}');
INSERT INTO status_transitions VALUES('01a2db0a55c57060808c70936c0efd47','schedule_run','abcb8749-c0da-4690-bd27-128bc0c3e206','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798971217.3494021893,'{}');
INSERT INTO status_transitions VALUES('01a2db0a55d974e89f91669b298c34ce','schedule_run','0c0728f6-ba78-4a5b-bec4-3f6defe91598','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971217.3699443339,'{}');
INSERT INTO status_transitions VALUES('01a2db0a58a3764b806eefd5d5de8f7d','schedule_run','0c0728f6-ba78-4a5b-bec4-3f6defe91598','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798971218.0832717418,'{}');
INSERT INTO status_transitions VALUES('01a2db0a58e57010857d8b53d7f0fb28','schedule_run','8156d1f6-c511-4304-a65b-546aee6e9436','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971218.1490404605,'{}');
INSERT INTO status_transitions VALUES('01a2db0a5b407367ac7ea67469bdb3dc','schedule_run','8156d1f6-c511-4304-a65b-546aee6e9436','running','completed','run.completed.ok','merged into leasehold-merged/main; check passed','[]','system','task_worker',1798971218.7521791458,'{}');
INSERT INTO status_transitions VALUES('01a2db0a5da875ffa56efe9c2f0a89f2','schedule_run','339c6db9-9c69-49dc-aeae-4cadf35597e9','queued','cancelled','run.cancelled.orchestrator','task application cancelled before lease','[]','operator','user-a@host-a',1798971219.3685269356,'{}');
INSERT INTO status_transitions VALUES('01a2db0a6da1714e94ac631975b28f88','schedule_run','9b47cca2-18b8-4549-bb6f-5a3c006aa7cf','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971223.4577443599,'{}');
INSERT INTO status_transitions VALUES('01a2db0a6de6749dbccb02a5a82e2a7b','schedule_run','9b47cca2-18b8-4549-bb6f-5a3c006aa7cf','running','failed','run.failed.exit_nonzero','exit code -9','[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]','system','task_worker',1798971223.5262408256,'{}');
INSERT INTO status_transitions VALUES('01a2db0a6f23706c8280af20c42778f3','schedule_run','11d4667d-f080-4907-af7c-c893d42ff530','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971223.8432087898,'{}');
INSERT INTO status_transitions VALUES('01a2db0a6f4a710087fa16a01c47e39f','schedule_run','11d4667d-f080-4907-af7c-c893d42ff530','running','retry_wait','run.retry_wait.backoff','failure 1 of 2 (exit code 1): next attempt in 2863432.7 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]','system','task_worker',1798971223.8828523159,'{}');
INSERT INTO status_transitions VALUES('01a2db0a705e7603a5602511ddebad3c','schedule_run','2b4c4d10-c174-4c84-85ff-2e482c11089d','queued','running','run.started.ok','claimed by host worker 18a8fc9d:8267ee23','[]','system','18a8fc9d:8267ee23',1798971224.1583447456,'{}');
INSERT INTO status_transitions VALUES('01a2db0a70d671209ce21a4336c44d78','schedule_run','eef97b66-5e16-4866-a204-0093145360eb','queued','waiting_dependency','run.waiting_dependency.not_before','waiting for its start time','[]','operator','user-a@host-a',1798971224.278175354,'{}');
INSERT INTO status_transitions VALUES('01a2db0a7247732bacd45b5a60521531','schedule_run','37d4b380-54ae-4360-94bf-dd329e1b865d','queued','waiting_dependency','run.waiting_dependency.tasks','waiting for its dependencies','[]','operator','user-a@host-a',1798971224.6465225219,'{}');
CREATE TABLE workers (
  worker_id               TEXT NOT NULL PRIMARY KEY,
  advertised_capabilities JSON NOT NULL DEFAULT '[]',
  execution_targets       JSON NOT NULL DEFAULT '[]',
  last_heartbeat_at       REAL NOT NULL,
  leased_run_id           TEXT REFERENCES schedule_runs(id)
);
INSERT INTO workers VALUES('18a8fc9d:8267ee23','["leasehold", "leasehold:formats", "leasehold:batches", "leasehold:billed", "leasehold:check-only", "leasehold:rejected", "leasehold:option:base_tip", "leasehold:option:cpus", "leasehold:option:has_max_failures", "leasehold:option:isolate", "leasehold:option:li_branch", "leasehold:option:mem", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:metric", "leasehold:option:network", "leasehold:option:no_prepare", "leasehold:option:on_host", "leasehold:option:output_file", "leasehold:option:parallel_checks", "leasehold:option:repair", "leasehold:option:resumes", "leasehold:option:source", "leasehold:option:squash", "leasehold:option:stagger", "leasehold:option:trust_values", "leasehold:option:use_reserve", "leasehold:on:host-a", "leasehold:capacity:cpus:2", "leasehold:capacity:mem:24102", "leasehold:enforces-mem", "leasehold:permitted", "leasehold:env", "leasehold:agents", "leasehold:worktrees", "leasehold:quotas", "leasehold:extends", "leasehold:studio:18a8fc9d"]','["host"]',1798971212.6493625641,NULL);
CREATE TABLE schema_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO schema_meta VALUES('version','4');
INSERT INTO schema_meta VALUES('lineage','lionagi');
INSERT INTO schema_meta VALUES('created_at','1798971212');
CREATE TABLE leasehold_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO leasehold_meta VALUES('store_id','f515213ac223c6e185d6613e27bc9523');
INSERT INTO leasehold_meta VALUES('created_at','1798971212');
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
INSERT INTO leasehold_tasks VALUES('77467da0-a72e-4409-ab41-b660e5e7c39f','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('19d176b8-d617-46d5-9085-3890f9ffbdad','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'build',1798971213.8823821543,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('84dac6ed-fc9d-4a01-95e9-07cf8279ff17','{"env": {"COLOUR": "***84dac6ed-fc9d-4a01-95e9-07cf8279ff17:37ea7271"}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('ef2d26a2-3de8-48d9-9ae7-6ed686428b73','{"notify": {"to": "command:tell", "attempts": 12}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('74f14875-d875-47eb-a2f5-d5e2e23b96d9','{"notify": {"to": "command:false", "attempts": 1}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('53c22882-1069-461f-85b9-2c5417a44382','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('56263f4a-8ee0-4a48-b3e5-e18ce66532ac','{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0}}',NULL,NULL,NULL,NULL,NULL,0,3,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('a05c3d75-31ea-4a12-95d6-de16099174b5','{"timeout": 0.1}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('1e572fe8-6c74-4877-9521-23340d2b5d39','{"contract": {"check": {"argv": ["false"], "timeout": 60.0}}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('0c0dce8f-a70d-4178-ba30-e1267453919e','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,1798971215.5497705936,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('339c6db9-9c69-49dc-aeae-4cadf35597e9','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('7fe79923-46ec-4efc-837b-8606ffbbe2e5','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('c68803f5-f507-4294-9d16-e7e847da56e1','{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit"}, "snapshot": "/fixture/state/environments/4552d688213b4bdad02423e987709e9a/01a2db0a4cfd73ae8556efd1e2ee65ad"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('abcb8749-c0da-4690-bd27-128bc0c3e206','{"cwd": "/fixture/shop", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "d13f8d03f97020a50385e268d3bcf9d9e3f56201", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/4552d688213b4bdad02423e987709e9a/01a2db0a4edb7146a6b51c9af6c89b6d"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'typo',1798971215.6681330204,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('d29e44d0-af8f-4c78-8109-3a82bb3fa1f0','{"cwd": "/fixture/shop", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "d13f8d03f97020a50385e268d3bcf9d9e3f56201", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/4552d688213b4bdad02423e987709e9a/01a2db0a4ff871ef8583e5410cb432ed"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,'boot-a:fe00:10010811',1798974816.4055590629,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('95f979ee-94cc-4960-a8bc-1ee2ef01cb57','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/4552d688213b4bdad02423e987709e9a/01a2db0a50e175d69a711ea830e6d3ab", "batch": "63ad5576-bb5a-4506-b230-598e1aef55ca", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'sweep.1',1798971216.1020185947,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('f7b55094-4710-4358-80be-7277a72f9270','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/4552d688213b4bdad02423e987709e9a/01a2db0a50e175d69a711ea830e6d3ab", "batch": "63ad5576-bb5a-4506-b230-598e1aef55ca", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'sweep.2',1798971216.1020185947,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('0c0728f6-ba78-4a5b-bec4-3f6defe91598','{"cwd": "/fixture/site", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "59fa272d6bbfae72cc0d166a7530b01ec1c801ac", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/4552d688213b4bdad02423e987709e9a/01a2db0a53a675d7b70f6a3c696c7255", "merge": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'title',1798971216.9621591568,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('8156d1f6-c511-4304-a65b-546aee6e9436','{"cwd": "/fixture/site", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "59fa272d6bbfae72cc0d166a7530b01ec1c801ac", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/4552d688213b4bdad02423e987709e9a/01a2db0a53a675d7b70f6a3c696c7255", "merge": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'merge:title',1798971218.0811207294,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('9b47cca2-18b8-4549-bb6f-5a3c006aa7cf','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('11d4667d-f080-4907-af7c-c893d42ff530','{"retry": {"max_failures": 2, "base": 25920000.0, "cap": 25920000.0}}',NULL,NULL,NULL,NULL,NULL,0,1,1801834656.6019599438,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('2b4c4d10-c174-4c84-85ff-2e482c11089d','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('eef97b66-5e16-4866-a204-0093145360eb','{}',NULL,NULL,NULL,NULL,NULL,0,0,2662884824.2344713211,NULL,NULL,NULL,NULL,NULL,2662884824.2344713211,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('d8b4646d-9905-42ef-bd85-25d49e62d7d7','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('67e1c3d8-c176-4b88-af8a-26185cf898b3','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('e8fe2725-4df8-4dcf-8784-fba2a7fa1550','{"env": {"COLOUR": "***e8fe2725-4df8-4dcf-8784-fba2a7fa1550:6db7fb25"}, "timeout": 3600.0}','{"COLOUR": "blue"}',NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('37d4b380-54ae-4360-94bf-dd329e1b865d','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('65a41297-6593-4a34-8dca-cb16f7bd9361','{"cwd": "/fixture/shop", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "d13f8d03f97020a50385e268d3bcf9d9e3f56201", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/4552d688213b4bdad02423e987709e9a/01a2db0a756873b587c5f8d59af66259", "merge": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'merge:typo',1798971225.4597418308,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('4fa770aa-b5dc-4a16-97cd-7d933eb5b6b7','{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit", "reply_to": "c68803f5-f507-4294-9d16-e7e847da56e1"}, "snapshot": "/fixture/state/environments/4552d688213b4bdad02423e987709e9a/01a2db0a76da73a998f2cce506cf7f43"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'again',1798971225.8233354091,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('6b6a77a4-d458-4751-8778-7a3405602292','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/4552d688213b4bdad02423e987709e9a/01a2db0a771e77a683d2df771e03ec8c", "batch": "c55f7a97-6ac4-4875-8e45-2b2d18490c07", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'pending.1',1798971225.8882555962,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('c4a5b492-0b47-423c-8570-58304d1ba821','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/4552d688213b4bdad02423e987709e9a/01a2db0a771e77a683d2df771e03ec8c", "batch": "c55f7a97-6ac4-4875-8e45-2b2d18490c07", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'pending.2',1798971225.8882555962,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('15f15af7-1155-47fe-a294-9f703d3b55b6','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/4552d688213b4bdad02423e987709e9a/01a2db0a77e7723dae18de2a217d1150"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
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
INSERT INTO leasehold_steps VALUES('1e572fe8-6c74-4877-9521-23340d2b5d39',1001,NULL,'check',1,1798971214.6622726917,1798971214.6622726917,1,'the check "false" ended with exit code 1');
INSERT INTO leasehold_steps VALUES('7fe79923-46ec-4efc-837b-8606ffbbe2e5',1,NULL,'command',1,1798971215.0755724906,1798971215.0964822769,0,NULL);
INSERT INTO leasehold_steps VALUES('7fe79923-46ec-4efc-837b-8606ffbbe2e5',2,NULL,'command',1,1798971215.0965132713,1798971215.1122772693,1,NULL);
CREATE TABLE leasehold_keys (
  "key"        TEXT NOT NULL PRIMARY KEY,
  payload_hash TEXT NOT NULL,
  task_id      TEXT NOT NULL,
  created_at   REAL NOT NULL
);
INSERT INTO leasehold_keys VALUES('gone:1','1d36b34a046fa389714a23006eb24618998ee91d857642d995a1d771445919ec','ea980cd5-3bb4-4f24-8db2-63579a71301c',1798971212.5080971718);
INSERT INTO leasehold_keys VALUES('nightly:1','522bc436ddaf7d56839b145a7355c5ac8d4b2dbaf69b73211d3579d20b016153','77467da0-a72e-4409-ab41-b660e5e7c39f',1798971213.7491352557);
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
INSERT INTO leasehold_pauses VALUES('kind','agent',1798971213.3986563682,'operator','user-a@host-a',NULL);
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
INSERT INTO leasehold_workers VALUES('18a8fc9d:8267ee23','["claude", "codex", "command", "gemini", "workflow"]','["claude", "false", "sh", "sleep", "tell", "true"]',10.0,'boot-a:fe00:10010811',NULL,NULL,4,NULL,'host-a','0.9.0',NULL,NULL,'["/fixture/site.git"]','[]');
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
INSERT INTO dispatch_outbox VALUES('01a2db0a492d76fc99e93e4c44972a9d','leasehold.task_ended','command:tell','{"type": "leasehold.task_ended", "event": "01a2db0a492d76fc99e93e4c44972a9d", "timestamp": "2027-01-03T10:13:34.125Z", "data": {"task_id": "ef2d26a2-3de8-48d9-9ae7-6ed686428b73", "kind": "command", "status": "failed", "reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "created_at": 1798971214.0542228, "ended_at": 1798971214.1250956, "run_id": "ef2d26a2-3de8-48d9-9ae7-6ed686428b73", "name": null, "needs_attention": true, "branch": null, "diffstat": null}, "title": "Task ef2d26a2 failed", "text": "Task ef2d26a2 failed after 46 ms: exit code 7."}','leasehold.task_ended:ef2d26a2-3de8-48d9-9ae7-6ed686428b73','delivered',1,12,11798971229.17766571,0,NULL,NULL,'ef2d26a2-3de8-48d9-9ae7-6ed686428b73',NULL,1798971214.1250956058,NULL,1798971214.2368044852);
INSERT INTO dispatch_outbox VALUES('01a2db0a49917478bd4a70af090ff634','leasehold.task_ended','command:false','{"type": "leasehold.task_ended", "event": "01a2db0a49917478bd4a70af090ff634", "timestamp": "2027-01-03T10:13:34.225Z", "data": {"task_id": "74f14875-d875-47eb-a2f5-d5e2e23b96d9", "kind": "command", "status": "completed", "reason_code": "run.completed.ok", "exit_code": 0, "attempts": 1, "created_at": 1798971214.1229465, "ended_at": 1798971214.2256265, "run_id": "74f14875-d875-47eb-a2f5-d5e2e23b96d9", "name": null, "needs_attention": false, "branch": null, "diffstat": null}, "title": "Task 74f14875 completed", "text": "Task 74f14875 completed in 49 ms."}','leasehold.task_ended:74f14875-d875-47eb-a2f5-d5e2e23b96d9','dead_letter',1,1,11798971229.259159088,0,NULL,NULL,'74f14875-d875-47eb-a2f5-d5e2e23b96d9','exit code 1',1798971214.2256264687,NULL,1798971214.2990093231);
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
INSERT INTO leasehold_events VALUES(1,0,1798971212.5080971718,'ea980cd5-3bb4-4f24-8db2-63579a71301c','queued',NULL);
INSERT INTO leasehold_events VALUES(2,0,1798971212.8305101394,'ea980cd5-3bb4-4f24-8db2-63579a71301c',NULL,'01a2db0a441e7373ba6794429285a9a7');
INSERT INTO leasehold_events VALUES(3,0,1798971212.8917090892,'ea980cd5-3bb4-4f24-8db2-63579a71301c',NULL,'01a2db0a445b72ceabc5c108ec453712');
INSERT INTO leasehold_events VALUES(4,0,1798971213.7491352557,'77467da0-a72e-4409-ab41-b660e5e7c39f','queued',NULL);
INSERT INTO leasehold_events VALUES(5,0,1798971213.8187749385,'77467da0-a72e-4409-ab41-b660e5e7c39f',NULL,'01a2db0a47fa7680b9c7b62a8171cca5');
INSERT INTO leasehold_events VALUES(6,0,1798971213.8480336666,'77467da0-a72e-4409-ab41-b660e5e7c39f',NULL,'01a2db0a4818721c893bd4241c8c1e53');
INSERT INTO leasehold_events VALUES(7,0,1798971213.8823821543,'19d176b8-d617-46d5-9085-3890f9ffbdad','queued',NULL);
INSERT INTO leasehold_events VALUES(8,0,1798971213.9558751583,'19d176b8-d617-46d5-9085-3890f9ffbdad',NULL,'01a2db0a4883705b9639ce9c2cad30f2');
INSERT INTO leasehold_events VALUES(9,0,1798971213.9977080821,'84dac6ed-fc9d-4a01-95e9-07cf8279ff17','queued',NULL);
INSERT INTO leasehold_events VALUES(10,0,1798971213.9937872886,'19d176b8-d617-46d5-9085-3890f9ffbdad',NULL,'01a2db0a48a9767d890199541516fed0');
INSERT INTO leasehold_events VALUES(11,0,1798971214.0403525829,'84dac6ed-fc9d-4a01-95e9-07cf8279ff17',NULL,'01a2db0a48d8706a9000798dfa6da76d');
INSERT INTO leasehold_events VALUES(12,0,1798971214.0542228222,'ef2d26a2-3de8-48d9-9ae7-6ed686428b73','queued',NULL);
INSERT INTO leasehold_events VALUES(13,0,1798971214.0588495731,'84dac6ed-fc9d-4a01-95e9-07cf8279ff17',NULL,'01a2db0a48ea71c0b62c1f76f9b86fef');
INSERT INTO leasehold_events VALUES(14,0,1798971214.078151226,'ef2d26a2-3de8-48d9-9ae7-6ed686428b73',NULL,'01a2db0a48fe76f5a6cb7a50fc8b90bd');
INSERT INTO leasehold_events VALUES(15,0,1798971214.1229465007,'74f14875-d875-47eb-a2f5-d5e2e23b96d9','queued',NULL);
INSERT INTO leasehold_events VALUES(16,0,1798971214.1250956058,'ef2d26a2-3de8-48d9-9ae7-6ed686428b73',NULL,'01a2db0a492d76fc99e93e4c44972a9d');
INSERT INTO leasehold_events VALUES(17,0,1798971214.1762630939,'74f14875-d875-47eb-a2f5-d5e2e23b96d9',NULL,'01a2db0a4960717e8c1e1335ae3b498c');
INSERT INTO leasehold_events VALUES(18,0,1798971214.2145285606,'53c22882-1069-461f-85b9-2c5417a44382','queued',NULL);
INSERT INTO leasehold_events VALUES(19,0,1798971214.2256264687,'74f14875-d875-47eb-a2f5-d5e2e23b96d9',NULL,'01a2db0a49917478bd4a70af090ff634');
INSERT INTO leasehold_events VALUES(20,0,1798971214.2600812912,'53c22882-1069-461f-85b9-2c5417a44382',NULL,'01a2db0a49b4703b82cbefeedc40dd72');
INSERT INTO leasehold_events VALUES(21,0,1798971214.2971878051,'56263f4a-8ee0-4a48-b3e5-e18ce66532ac','queued',NULL);
INSERT INTO leasehold_events VALUES(22,0,1798971214.3220136165,'53c22882-1069-461f-85b9-2c5417a44382',NULL,'01a2db0a49f2738fb0cf77b17e2a2c81');
INSERT INTO leasehold_events VALUES(23,0,1798971214.4105126858,'a05c3d75-31ea-4a12-95d6-de16099174b5','queued',NULL);
INSERT INTO leasehold_events VALUES(24,0,1798971214.4190456867,'56263f4a-8ee0-4a48-b3e5-e18ce66532ac',NULL,'01a2db0a4a5370ff8e14443063e79702');
INSERT INTO leasehold_events VALUES(25,0,1798971214.4765975475,'a05c3d75-31ea-4a12-95d6-de16099174b5',NULL,'01a2db0a4a8c74c9acd479f64195018f');
INSERT INTO leasehold_events VALUES(26,0,1798971214.495386362,'1e572fe8-6c74-4877-9521-23340d2b5d39','queued',NULL);
INSERT INTO leasehold_events VALUES(27,0,1798971214.4931774139,'56263f4a-8ee0-4a48-b3e5-e18ce66532ac',NULL,'01a2db0a4a9d74cf95052682877e8bbf');
INSERT INTO leasehold_events VALUES(28,0,1798971214.539052248,'1e572fe8-6c74-4877-9521-23340d2b5d39',NULL,'01a2db0a4acb743ab0026ae206261a90');
INSERT INTO leasehold_events VALUES(29,0,1798971214.661359787,'a05c3d75-31ea-4a12-95d6-de16099174b5',NULL,'01a2db0a4b457346b10942321fd801e4');
INSERT INTO leasehold_events VALUES(30,0,1798971214.6824696064,'56263f4a-8ee0-4a48-b3e5-e18ce66532ac',NULL,'01a2db0a4b5a72ea89fc81441993e2ad');
INSERT INTO leasehold_events VALUES(31,0,1798971214.7028243541,'0c0dce8f-a70d-4178-ba30-e1267453919e','queued',NULL);
INSERT INTO leasehold_events VALUES(32,0,1798971214.7269916533,'56263f4a-8ee0-4a48-b3e5-e18ce66532ac',NULL,'01a2db0a4b8674128951862b781bfefd');
INSERT INTO leasehold_events VALUES(33,0,1798971214.8202433585,'1e572fe8-6c74-4877-9521-23340d2b5d39',NULL,'01a2db0a4be477e7b1dbc01522972bb7');
INSERT INTO leasehold_events VALUES(34,0,1798971214.8278739452,'56263f4a-8ee0-4a48-b3e5-e18ce66532ac',NULL,'01a2db0a4beb75b7985ed3ecdd95dbf4');
INSERT INTO leasehold_events VALUES(35,0,1798971214.8313560485,'339c6db9-9c69-49dc-aeae-4cadf35597e9','queued',NULL);
INSERT INTO leasehold_events VALUES(36,0,1798971214.8755176067,'56263f4a-8ee0-4a48-b3e5-e18ce66532ac',NULL,'01a2db0a4c1b71c8a5131bbd44b7a64f');
INSERT INTO leasehold_events VALUES(37,0,1798971214.9324860573,'7fe79923-46ec-4efc-837b-8606ffbbe2e5','queued',NULL);
INSERT INTO leasehold_events VALUES(38,0,1798971214.9337034225,'56263f4a-8ee0-4a48-b3e5-e18ce66532ac',NULL,'01a2db0a4c5573a2a1a22102a34e13f2');
INSERT INTO leasehold_events VALUES(39,0,1798971214.9997808932,'7fe79923-46ec-4efc-837b-8606ffbbe2e5',NULL,'01a2db0a4c97768ab473ade63336db93');
INSERT INTO leasehold_events VALUES(40,0,1798971215.0591390132,'56263f4a-8ee0-4a48-b3e5-e18ce66532ac',NULL,'01a2db0a4cd37374a6cd043ffe098802');
INSERT INTO leasehold_events VALUES(41,0,1798971215.1196417808,'c68803f5-f507-4294-9d16-e7e847da56e1','queued',NULL);
INSERT INTO leasehold_events VALUES(42,0,1798971215.2088024616,'7fe79923-46ec-4efc-837b-8606ffbbe2e5',NULL,'01a2db0a4d68742eba13690c4389f9b8');
INSERT INTO leasehold_events VALUES(43,0,1798971215.2384564876,'c68803f5-f507-4294-9d16-e7e847da56e1',NULL,'01a2db0a4d86703583b1146848cafe75');
INSERT INTO leasehold_events VALUES(44,0,1798971215.5111055374,'c68803f5-f507-4294-9d16-e7e847da56e1',NULL,'01a2db0a4e977384baad5a844164fdd5');
INSERT INTO leasehold_events VALUES(45,0,1798971215.5874168872,'0c0dce8f-a70d-4178-ba30-e1267453919e',NULL,'01a2db0a4ee372d49e10d803755daa68');
INSERT INTO leasehold_events VALUES(46,0,1798971215.6681330204,'abcb8749-c0da-4690-bd27-128bc0c3e206','queued',NULL);
INSERT INTO leasehold_events VALUES(47,0,1798971215.7243249416,'abcb8749-c0da-4690-bd27-128bc0c3e206',NULL,'01a2db0a4f6c752e9c03dd586c5805fe');
INSERT INTO leasehold_events VALUES(48,0,1798971215.9310023785,'d29e44d0-af8f-4c78-8109-3a82bb3fa1f0','queued',NULL);
INSERT INTO leasehold_events VALUES(49,0,1798971215.9959731102,'d29e44d0-af8f-4c78-8109-3a82bb3fa1f0',NULL,'01a2db0a507b72a7865307fffb37d768');
INSERT INTO leasehold_events VALUES(50,0,1798971216.1020185947,'95f979ee-94cc-4960-a8bc-1ee2ef01cb57','queued',NULL);
INSERT INTO leasehold_events VALUES(51,0,1798971216.1020185947,'f7b55094-4710-4358-80be-7277a72f9270','queued',NULL);
INSERT INTO leasehold_events VALUES(52,0,1798971216.2245841026,'95f979ee-94cc-4960-a8bc-1ee2ef01cb57',NULL,'01a2db0a516075f2ba8d36e7045369e9');
INSERT INTO leasehold_events VALUES(53,0,1798971216.2246644497,'f7b55094-4710-4358-80be-7277a72f9270',NULL,'01a2db0a516075f2ba8d36e8ccdb176a');
INSERT INTO leasehold_events VALUES(54,0,1798971216.3165805339,'f7b55094-4710-4358-80be-7277a72f9270',NULL,'01a2db0a51bc741284999d677ae16dd5');
INSERT INTO leasehold_events VALUES(55,0,1798971216.3222937584,'95f979ee-94cc-4960-a8bc-1ee2ef01cb57',NULL,'01a2db0a51c2779d889eadecb56da529');
INSERT INTO leasehold_events VALUES(56,0,1798971216.9621591568,'0c0728f6-ba78-4a5b-bec4-3f6defe91598','queued',NULL);
INSERT INTO leasehold_events VALUES(57,0,1798971217.2908308505,'d29e44d0-af8f-4c78-8109-3a82bb3fa1f0',NULL,'01a2db0a558a7553ac1b344b37a265ec');
INSERT INTO leasehold_events VALUES(58,0,1798971217.3494021893,'abcb8749-c0da-4690-bd27-128bc0c3e206',NULL,'01a2db0a55c57060808c70936c0efd47');
INSERT INTO leasehold_events VALUES(59,0,1798971217.3699443339,'0c0728f6-ba78-4a5b-bec4-3f6defe91598',NULL,'01a2db0a55d974e89f91669b298c34ce');
INSERT INTO leasehold_events VALUES(60,0,1798971218.0832717418,'0c0728f6-ba78-4a5b-bec4-3f6defe91598',NULL,'01a2db0a58a3764b806eefd5d5de8f7d');
INSERT INTO leasehold_events VALUES(61,0,1798971218.0811207294,'8156d1f6-c511-4304-a65b-546aee6e9436','queued',NULL);
INSERT INTO leasehold_events VALUES(62,0,1798971218.1490404605,'8156d1f6-c511-4304-a65b-546aee6e9436',NULL,'01a2db0a58e57010857d8b53d7f0fb28');
INSERT INTO leasehold_events VALUES(63,0,1798971218.7521791458,'8156d1f6-c511-4304-a65b-546aee6e9436',NULL,'01a2db0a5b407367ac7ea67469bdb3dc');
INSERT INTO leasehold_events VALUES(64,0,1798971219.3685269356,'339c6db9-9c69-49dc-aeae-4cadf35597e9',NULL,'01a2db0a5da875ffa56efe9c2f0a89f2');
INSERT INTO leasehold_events VALUES(65,0,1798971223.3701055049,'9b47cca2-18b8-4549-bb6f-5a3c006aa7cf','queued',NULL);
INSERT INTO leasehold_events VALUES(66,0,1798971223.4577443599,'9b47cca2-18b8-4549-bb6f-5a3c006aa7cf',NULL,'01a2db0a6da1714e94ac631975b28f88');
INSERT INTO leasehold_events VALUES(67,0,1798971223.5262408256,'9b47cca2-18b8-4549-bb6f-5a3c006aa7cf',NULL,'01a2db0a6de6749dbccb02a5a82e2a7b');
INSERT INTO leasehold_events VALUES(68,0,1798971223.772343874,'11d4667d-f080-4907-af7c-c893d42ff530','queued',NULL);
INSERT INTO leasehold_events VALUES(69,0,1798971223.8432087898,'11d4667d-f080-4907-af7c-c893d42ff530',NULL,'01a2db0a6f23706c8280af20c42778f3');
INSERT INTO leasehold_events VALUES(70,0,1798971223.8828523159,'11d4667d-f080-4907-af7c-c893d42ff530',NULL,'01a2db0a6f4a710087fa16a01c47e39f');
INSERT INTO leasehold_events VALUES(71,0,1798971224.1233999728,'2b4c4d10-c174-4c84-85ff-2e482c11089d','queued',NULL);
INSERT INTO leasehold_events VALUES(72,0,1798971224.1583447456,'2b4c4d10-c174-4c84-85ff-2e482c11089d',NULL,'01a2db0a705e7603a5602511ddebad3c');
INSERT INTO leasehold_events VALUES(73,0,1798971224.278175354,'eef97b66-5e16-4866-a204-0093145360eb','queued',NULL);
INSERT INTO leasehold_events VALUES(74,0,1798971224.278175354,'eef97b66-5e16-4866-a204-0093145360eb',NULL,'01a2db0a70d671209ce21a4336c44d78');
INSERT INTO leasehold_events VALUES(75,0,1798971224.4081413746,'d8b4646d-9905-42ef-bd85-25d49e62d7d7','queued',NULL);
INSERT INTO leasehold_events VALUES(76,0,1798971224.488935709,'67e1c3d8-c176-4b88-af8a-26185cf898b3','queued',NULL);
INSERT INTO leasehold_events VALUES(77,0,1798971224.5398242472,'e8fe2725-4df8-4dcf-8784-fba2a7fa1550','queued',NULL);
INSERT INTO leasehold_events VALUES(78,0,1798971224.6465225219,'37d4b380-54ae-4360-94bf-dd329e1b865d','queued',NULL);
INSERT INTO leasehold_events VALUES(79,0,1798971224.6465225219,'37d4b380-54ae-4360-94bf-dd329e1b865d',NULL,'01a2db0a7247732bacd45b5a60521531');
INSERT INTO leasehold_events VALUES(80,0,1798971225.4597418308,'65a41297-6593-4a34-8dca-cb16f7bd9361','queued',NULL);
INSERT INTO leasehold_events VALUES(81,0,1798971225.8233354091,'4fa770aa-b5dc-4a16-97cd-7d933eb5b6b7','queued',NULL);
INSERT INTO leasehold_events VALUES(82,0,1798971225.8882555962,'6b6a77a4-d458-4751-8778-7a3405602292','queued',NULL);
INSERT INTO leasehold_events VALUES(83,0,1798971225.8882555962,'c4a5b492-0b47-423c-8570-58304d1ba821','queued',NULL);
INSERT INTO leasehold_events VALUES(84,0,1798971226.0898013115,'15f15af7-1155-47fe-a294-9f703d3b55b6','queued',NULL);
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
INSERT INTO leasehold_limits VALUES('merge:main:d92836e9',1,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_limits VALUES('merge:main:d8f5c99e',1,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_limits VALUES('batch:pending:c55f7a97',1,NULL,NULL,NULL,NULL,NULL);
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
INSERT INTO leasehold_dependencies VALUES('37d4b380-54ae-4360-94bf-dd329e1b865d','e8fe2725-4df8-4dcf-8784-fba2a7fa1550',1,NULL);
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
INSERT INTO leasehold_schedules VALUES('nightly','0 2 * * *','UTC',3600.0,0.0,'skip','{"spec": {"action_kind": "command", "args": {"action_command": "true"}, "execution_target": "host", "required_capabilities": ["leasehold:permitted", "leasehold:env"], "concurrency_key": null, "library_ref": null, "library_content_hash": null}, "settings": {"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/4552d688213b4bdad02423e987709e9a/01a2db0a46e57406b535279bf70b189d"}, "name": "nightly", "priority": 0, "submitter": "user-a@host-a"}',NULL,NULL,1798971213.5451021194,1799028000.0,1798971213.6819581985,NULL,NULL,NULL);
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
INSERT INTO leasehold_attempts VALUES('0c0728f6-ba78-4a5b-bec4-3f6defe91598',1,'18a8fc9d:8267ee23',1798971218.0832717418,'task',0,NULL,0,0.063541000000000000258,0.034506000000000001948,34216,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('11d4667d-f080-4907-af7c-c893d42ff530',1,'18a8fc9d:8267ee23',1798971223.8828523159,'task',1,NULL,0,0.0018910000000000001026,0.0,19544,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('19d176b8-d617-46d5-9085-3890f9ffbdad',1,'18a8fc9d:8267ee23',1798971213.9937872886,'task',0,NULL,0,0.0010089999999999999143,0.0,19928,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('1e572fe8-6c74-4877-9521-23340d2b5d39',1,'18a8fc9d:8267ee23',1798971214.8202433585,'task',0,NULL,0,0.0076720000000000000001,0.0047939999999999996505,36044,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('53c22882-1069-461f-85b9-2c5417a44382',1,'18a8fc9d:8267ee23',1798971214.3220136165,'task',NULL,9,0,0.001392999999999999924,0.0,19928,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('56263f4a-8ee0-4a48-b3e5-e18ce66532ac',1,'18a8fc9d:8267ee23',1798971214.4931774139,'task',1,NULL,0,0.0,0.0012199999999999999473,20056,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('56263f4a-8ee0-4a48-b3e5-e18ce66532ac',2,'18a8fc9d:8267ee23',1798971214.8278739452,'task',1,NULL,0,0.0013600000000000000976,0.0,17240,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('56263f4a-8ee0-4a48-b3e5-e18ce66532ac',3,'18a8fc9d:8267ee23',1798971215.0591390132,'task',1,NULL,0,0.0013470000000000001069,0.0,19544,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('74f14875-d875-47eb-a2f5-d5e2e23b96d9',1,'18a8fc9d:8267ee23',1798971214.2256264687,'task',0,NULL,0,0.0014230000000000000027,0.0,19928,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('77467da0-a72e-4409-ab41-b660e5e7c39f',1,'18a8fc9d:8267ee23',1798971213.8480336666,'task',0,NULL,0,0.0,0.0014779999999999999301,17240,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('7fe79923-46ec-4efc-837b-8606ffbbe2e5',1,'18a8fc9d:8267ee23',1798971215.2088024616,'task',1,NULL,0,0.020654999999999999749,0.0,33620,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('8156d1f6-c511-4304-a65b-546aee6e9436',1,'18a8fc9d:8267ee23',1798971218.7521791458,'task',0,NULL,0,0.051013999999999996848,0.049784000000000001862,35244,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('84dac6ed-fc9d-4a01-95e9-07cf8279ff17',1,'18a8fc9d:8267ee23',1798971214.0588495731,'task',0,NULL,0,0.0014150000000000000251,0.0,19928,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('95f979ee-94cc-4960-a8bc-1ee2ef01cb57',1,'18a8fc9d:8267ee23',1798971216.3222937584,'task',0,NULL,0,0.0011069999999999999111,0.0,17240,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('9b47cca2-18b8-4549-bb6f-5a3c006aa7cf',1,'18a8fc9d:8267ee23',1798971223.5262408256,'task',NULL,9,0,0.0018309999999999999453,0.0,17112,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('a05c3d75-31ea-4a12-95d6-de16099174b5',1,'18a8fc9d:8267ee23',1798971214.661359787,'timeout',NULL,15,0,0.0026500000000000000117,0.0,20056,1,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('abcb8749-c0da-4690-bd27-128bc0c3e206',1,'18a8fc9d:8267ee23',1798971217.3494021893,'task',0,NULL,0,0.048361000000000001208,0.040614999999999998325,34304,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('c68803f5-f507-4294-9d16-e7e847da56e1',1,'18a8fc9d:8267ee23',1798971215.5111055374,'task',0,NULL,0,0.0093589999999999992641,0.0088819999999999992706,19672,0,3000,300,0.017999999999999998639);
INSERT INTO leasehold_attempts VALUES('d29e44d0-af8f-4c78-8109-3a82bb3fa1f0',1,'18a8fc9d:8267ee23',1798971216.325747013,'task',1,NULL,0,0.017323000000000001591,0.023248000000000001302,31668,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('ef2d26a2-3de8-48d9-9ae7-6ed686428b73',1,'18a8fc9d:8267ee23',1798971214.1250956058,'task',7,NULL,0,0.0012240000000000000445,0.0,19928,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('f7b55094-4710-4358-80be-7277a72f9270',1,'18a8fc9d:8267ee23',1798971216.3165805339,'task',0,NULL,0,0.0011230000000000000832,0.0,17240,0,NULL,NULL,NULL);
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
INSERT INTO leasehold_agent_runs VALUES('c68803f5-f507-4294-9d16-e7e847da56e1',1,1798971215.5020029545,'claude','894c178f-0ef8-4ab0-9469-a923df4fdecc',replace('The work is done.\n\n- first finding\n- second finding','\n',char(10)),'[]',NULL,0,NULL,'key');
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
INSERT INTO leasehold_conversations VALUES('c68803f5-f507-4294-9d16-e7e847da56e1','894c178f-0ef8-4ab0-9469-a923df4fdecc',NULL,'/fixture',3000,300,0.017999999999999998639);
CREATE TABLE leasehold_replies (
  task_id      TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  conversation TEXT NOT NULL
);
INSERT INTO leasehold_replies VALUES('4fa770aa-b5dc-4a16-97cd-7d933eb5b6b7','c68803f5-f507-4294-9d16-e7e847da56e1');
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
INSERT INTO leasehold_worktrees VALUES('abcb8749-c0da-4690-bd27-128bc0c3e206',1,'abcb8749-c0da-4690-bd27-128bc0c3e206','18a8fc9d','host-a','/fixture/shop','/fixture/state/worktrees/abcb8749-9c377b9f','d13f8d03f97020a50385e268d3bcf9d9e3f56201','main','leasehold/typo','0e2b57a2a6c8dcd5c93fd64a3713b68c3e61db8f',1,1,1,1,'removed',NULL,NULL,1798971217.2780332565,'{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "README", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/README b/README\nindex 16984df..41d25f5 100644\n--- a/README\n+++ b/README\n@@ -1 +1 @@\n-teh\n+the\n", "is_truncated": false}',NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_worktrees VALUES('d29e44d0-af8f-4c78-8109-3a82bb3fa1f0',1,'d29e44d0-af8f-4c78-8109-3a82bb3fa1f0','18a8fc9d','host-a','/fixture/shop','/fixture/state/worktrees/d29e44d0-31599350','d13f8d03f97020a50385e268d3bcf9d9e3f56201','main','leasehold/d29e44d0','5533072ab5492f783c20acbbd9e780f6dcfa784b',1,1,0,0,'removed',NULL,NULL,1798971217.6368317604,'{"stat": {"files": 1, "insertions": 0, "deletions": 0}, "files": [{"path": "broken", "old_path": null, "insertions": 0, "deletions": 0}], "patch": "diff --git a/broken b/broken\nnew file mode 100644\nindex 0000000..e69de29\n", "is_truncated": false}',NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_worktrees VALUES('0c0728f6-ba78-4a5b-bec4-3f6defe91598',1,'0c0728f6-ba78-4a5b-bec4-3f6defe91598','18a8fc9d','host-a','/fixture/site','/fixture/state/worktrees/0c0728f6-3cfa427d','59fa272d6bbfae72cc0d166a7530b01ec1c801ac','main','leasehold/title','cd6263441069d706403f47007e6c1e6b74cdc4c3',1,1,1,1,'removed',NULL,NULL,1798971218.0648872852,'{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "index", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/index b/index\nindex 5e72f75..2fd89ce 100644\n--- a/index\n+++ b/index\n@@ -1 +1 @@\n-home\n+Home\n", "is_truncated": false}',NULL,NULL,NULL,NULL,NULL,NULL);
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
, submitter TEXT, repository TEXT, appended_at REAL);
INSERT INTO leasehold_batches VALUES('63ad5576-bb5a-4506-b230-598e1aef55ca','sweep','echo acc 0.{n}','["n"]',1798971216.1020185947,NULL,NULL,NULL,0,0,NULL,0,1798971216.3222937584,'completed','user-a@host-a','',NULL);
INSERT INTO leasehold_batches VALUES('c55f7a97-6ac4-4875-8e45-2b2d18490c07','pending','echo acc 0.{n}','["n"]',1798971225.8882555962,'batch:pending:c55f7a97',1,NULL,0,0,NULL,0,NULL,NULL,'user-a@host-a','',NULL);
CREATE TABLE leasehold_batch_tasks (
  batch_id   TEXT NOT NULL,
  number     INTEGER NOT NULL,
  task_id    TEXT NOT NULL,
  status     TEXT NOT NULL,
  parameters JSON NOT NULL, discarded_id TEXT,
  PRIMARY KEY (batch_id, number)
) WITHOUT ROWID;
INSERT INTO leasehold_batch_tasks VALUES('63ad5576-bb5a-4506-b230-598e1aef55ca',1,'95f979ee-94cc-4960-a8bc-1ee2ef01cb57','completed','["1"]',NULL);
INSERT INTO leasehold_batch_tasks VALUES('63ad5576-bb5a-4506-b230-598e1aef55ca',2,'f7b55094-4710-4358-80be-7277a72f9270','completed','["2"]',NULL);
INSERT INTO leasehold_batch_tasks VALUES('c55f7a97-6ac4-4875-8e45-2b2d18490c07',1,'6b6a77a4-d458-4751-8778-7a3405602292','queued','["1"]',NULL);
INSERT INTO leasehold_batch_tasks VALUES('c55f7a97-6ac4-4875-8e45-2b2d18490c07',2,'c4a5b492-0b47-423c-8570-58304d1ba821','queued','["2"]',NULL);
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
);
INSERT INTO leasehold_results VALUES('8156d1f6-c511-4304-a65b-546aee6e9436',NULL,'merge:main:d92836e9',NULL,NULL);
INSERT INTO leasehold_results VALUES('0c0728f6-ba78-4a5b-bec4-3f6defe91598','8156d1f6-c511-4304-a65b-546aee6e9436',NULL,'e9052280be5aa2126ae648b457c01571d80abe4e',NULL);
INSERT INTO leasehold_results VALUES('d29e44d0-af8f-4c78-8109-3a82bb3fa1f0',NULL,NULL,NULL,1798971225.1559684276);
INSERT INTO leasehold_results VALUES('65a41297-6593-4a34-8dca-cb16f7bd9361',NULL,'merge:main:d8f5c99e',NULL,NULL);
INSERT INTO leasehold_results VALUES('abcb8749-c0da-4690-bd27-128bc0c3e206','65a41297-6593-4a34-8dca-cb16f7bd9361',NULL,NULL,NULL);
CREATE TABLE leasehold_task_results (
  task_id TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  fields  JSON NOT NULL
);
INSERT INTO leasehold_task_results VALUES('f7b55094-4710-4358-80be-7277a72f9270','{"acc": 0.2}');
INSERT INTO leasehold_task_results VALUES('95f979ee-94cc-4960-a8bc-1ee2ef01cb57','{"acc": 0.1}');
CREATE TABLE leasehold_task_pauses (
  id     TEXT NOT NULL PRIMARY KEY,
  since  REAL NOT NULL,
  source TEXT NOT NULL,
  actor  TEXT NOT NULL,
  reason TEXT
);
INSERT INTO leasehold_task_pauses VALUES('eef97b66-5e16-4866-a204-0093145360eb',1798971224.8167591094,'operator','user-a@host-a',NULL);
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
COMMIT;
