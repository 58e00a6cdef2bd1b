PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE leasehold_migrations (version TEXT NOT NULL PRIMARY KEY, run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP);
INSERT INTO leasehold_migrations VALUES('20261217000001','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261217000002','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261217000003','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261223000004','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261223000005','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261224000006','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261225000007','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261225000008','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261225000009','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261226000010','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261226000011','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261226000012','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261226000013','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261226000014','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261226000015','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261226000016','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261226000017','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261227000018','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261230000019','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261230000020','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261231000021','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20261231000022','2027-01-01 15:02:33');
INSERT INTO leasehold_migrations VALUES('20270101000023','2027-01-01 15:02:33');
CREATE TABLE __diesel_schema_migrations (
       version VARCHAR(50) PRIMARY KEY NOT NULL,
       run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP
);
INSERT INTO __diesel_schema_migrations VALUES('000-leasehold-0.2','2027-01-01 15:02:33');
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
INSERT INTO schedule_runs VALUES('933b9a1a-656a-4496-a08e-b24e2c025358',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo hello"]}','completed',0,NULL,0,1798815754.1113073826,1798815754.2088751792,NULL,1798815754.1113073826,1798815754.2088751792,'run.completed.ok','task execution completed','[]',11798815754.111307143,'8a265385:9013c8b4',1798815764.1641683578,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('50d6e4f4-9205-4448-93b3-658de93918b1',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1798815754.1771252155,1798815754.247891426,NULL,1798815754.1771252155,1798815754.247891426,'run.completed.ok','task execution completed','[]',11798815754.17712593,'8a265385:9013c8b4',1798815764.2087669371,NULL,1,'["limit:account"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('3758aa76-f616-4b92-a0d2-263134a2cab6',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1798815754.2366991042,1798815754.3007931709,NULL,1798815754.2366991042,1798815754.3007931709,'run.completed.ok','task execution completed','[]',11798815754.23669815,'8a265385:9013c8b4',1798815764.272036314,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('c7851401-ba3c-4cf4-82c0-97ae24c23112',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "exit 7"]}','failed',7,NULL,0,1798815754.284856081,1798815754.3957321644,'exit code 7',1798815754.284856081,1798815754.3957321644,'run.failed.exit_nonzero','exit code 7','[]',11798815754.284856795,'8a265385:9013c8b4',1798815764.3286664486,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('5528ccb9-fc27-4a09-a4db-c9aceb0f8288',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1798815754.340610981,1798815754.4724035262,NULL,1798815754.340610981,1798815754.4724035262,'run.completed.ok','task execution completed','[]',11798815754.340610503,'8a265385:9013c8b4',1798815764.4169692993,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('993cc768-5c1d-40a1-904c-d92c2c024de4',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}','failed',-9,NULL,0,1798815754.39792037,1798815754.5021934509,'exit code -9',1798815754.39792037,1798815754.5021934509,'run.failed.exit_nonzero','exit code -9','[]',11798815754.397920608,'8a265385:9013c8b4',1798815764.4170255661,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('54d07d44-c7a8-4188-b631-f65dfb2a6966',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "false"]}','failed',1,NULL,0,1798815754.489020586,1798815754.9409875869,'exit code 1',1798815754.489020586,1798815754.9409875869,'run.failed.exit_nonzero','exit code 1','[]',11798815754.489021301,'8a265385:9013c8b4',1798815764.8484766483,NULL,3,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('dac42b68-385f-4c1a-8be4-e3804b87e2bd',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "sleep 60"]}','timed_out',NULL,NULL,0,1798815754.5872890948,1798815754.7660975455,NULL,1798815754.5872890948,1798815754.7660975455,'run.timed_out.deadline','the task took longer than its 0.1 s','[]',11798815754.58728981,'8a265385:9013c8b4',1798815764.606452465,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('6a2f2e7a-979c-416f-a390-11103aa5e497',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','failed',0,NULL,0,1798815754.653213501,1798815754.803294897,replace('exit code 0, but the contract is not met: the check "false" ended with exit code 1\nexit code 1','\n',char(10)),1798815754.653213501,1798815754.803294897,'run.failed.contract_unmet','exit code 0, but the contract is not met: the check "false" ended with exit code 1','[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\"false\"", "timeout": 60.0, "end": {"failed": 1}}}}}]',11798815754.6532135,'8a265385:9013c8b4',1798815764.6754603385,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('61bf9e4f-855e-4a72-a943-f67614ab2605',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','skipped',NULL,NULL,0,1798815754.7489955425,1798815755.712123394,NULL,1798815754.7489955425,1798815755.712123394,'run.skipped.expired','expired before it started','[]',11798815754.748994827,NULL,NULL,NULL,0,'["leasehold", "nobody"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('37e1b8b6-dbf3-4ccf-ac5a-3ea0237589a7',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','cancelled',NULL,NULL,0,1798815754.8452758789,1798815756.828555107,NULL,1798815754.8452758789,1798815756.828555107,'run.cancelled.orchestrator','task application cancelled before lease','[]',11798815754.845275879,NULL,NULL,NULL,0,'["leasehold", "nobody"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('ebd3add8-261e-4212-a84d-6cb41f489302',NULL,NULL,'{}','workflow','{"steps": [{"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "true"]}}, {"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "false"]}}]}','failed',1,NULL,0,1798815754.9282555579,1798815755.1214857101,'step 2: exit code 1',1798815754.9282555579,1798815755.1214857101,'run.failed.exit_nonzero','step 2: exit code 1','[]',11798815754.92825508,'8a265385:9013c8b4',1798815764.9819521904,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('96978437-0744-45c8-9625-a93a95e1b576',NULL,NULL,'{}','claude','{"prompt": "hello"}','completed',0,NULL,0,1798815755.0872938632,1798815755.668046236,NULL,1798815755.0872938632,1798815755.668046236,'run.completed.ok','task execution completed','[]',11798815755.087293624,'8a265385:9013c8b4',1798815765.1671366691,NULL,1,'["leasehold:permitted", "limit:claude", "leasehold:agents", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('24bc675d-f338-45fd-b4d9-9a503a3e8a48',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo the >README"]}','completed',0,NULL,0,1798815755.7173175811,1798815756.9731874465,NULL,1798815755.7173175811,1798815756.9731874465,'run.completed.ok','task execution completed','[]',11798815755.717317581,'8a265385:9013c8b4',1798815766.6688361168,NULL,1,'["leasehold:permitted", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('cb57c6f1-e52b-4073-b520-e3df84c19ca5',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "touch broken; false"]}','failed',1,NULL,0,1798815755.9138917922,1798815756.9013962745,'exit code 1',1798815755.9138917922,1798815756.9013962745,'run.failed.exit_nonzero','exit code 1','[]',11798815755.913890839,'8a265385:9013c8b4',1798815766.6688361168,NULL,1,'["leasehold:permitted", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('23fefc38-dc49-4b92-b42d-f25694e476ea',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}','completed',0,NULL,0,1798815756.1373279094,1798815756.397535324,NULL,1798815756.1373279094,1798815756.397535324,'run.completed.ok','task execution completed','[]',11798815756.137327194,'8a265385:9013c8b4',1798815766.252024889,NULL,1,'["leasehold:permitted", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('f3621b8d-4a05-4af3-8d02-4dfdabd3a191',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}','completed',0,NULL,0,1798815756.1373279094,1798815756.3974289894,NULL,1798815756.1373279094,1798815756.3974289894,'run.completed.ok','task execution completed','[]',11798815756.137327194,'8a265385:9013c8b4',1798815766.2520840167,NULL,1,'["leasehold:permitted", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('d82abcdf-fe33-4119-8df5-923e07c972ad',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}','failed',-9,'993cc768-5c1d-40a1-904c-d92c2c024de4',1,1798815759.2396178245,1798815759.3352127075,'exit code -9',1798815759.2396178245,1798815759.3352127075,'run.failed.exit_nonzero','exit code -9','[]',11798815759.239618301,'8a265385:9013c8b4',1798815769.2889957427,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('219052d8-4543-454c-96e4-694488001d62',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "false"]}','retry_wait',NULL,NULL,0,1798815759.479430437,NULL,NULL,1798815759.479430437,1798815759.5331580639,'run.retry_wait.backoff','failure 1 of 2 (exit code 1): next attempt in 6347776.7 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]',11798815759.479431152,NULL,NULL,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('f83ec8ae-74eb-4b4d-b3a2-759e6c95798c',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$FIXTURE_ENDS\" ] || { echo >started; sleep 60; }"]}','running',NULL,NULL,0,1798815759.7225401401,NULL,NULL,1798815759.7225401401,1798815759.7428364753,'run.started.ok','claimed by host worker 8a265385:9013c8b4','[]',11798815759.722539901,'8a265385:9013c8b4',1798815769.7428393364,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('f6ede2c5-294a-4372-b84e-266334649a2a',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','waiting_dependency',NULL,NULL,0,1798815759.8454511165,NULL,NULL,1798815759.8454511165,1798815759.8454511165,'run.waiting_dependency.not_before','waiting for its start time','[]',11798815759.845451354,NULL,NULL,NULL,0,'["leasehold", "leasehold:paused"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('1d9d6ff9-fbef-4572-9632-9c35ea88360f',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','queued',NULL,NULL,0,1798815759.8952834606,NULL,NULL,1798815759.8952834606,NULL,NULL,NULL,NULL,11798815759.895282745,NULL,NULL,'host-a:gpu-exclusive',0,'["leasehold", "gpu-exclusive"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('7f9d40aa-bd92-42c6-99a1-d9d6fc4070a7',NULL,NULL,'{}','agent','{"action_prompt": "tidy up"}','queued',NULL,NULL,0,1798815759.9255914688,NULL,NULL,1798815759.9255914688,NULL,NULL,NULL,NULL,1798815759.9255914688,NULL,NULL,NULL,0,'[]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('3424b7ad-d0fa-4cdd-b595-90edf343a30b',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$COLOUR\" = blue ]"]}','queued',NULL,NULL,0,1798815759.9517920016,NULL,NULL,1798815759.9517920016,NULL,NULL,NULL,NULL,11798815759.951791763,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('dcb717cd-1fea-4b3c-ba2c-d5a844a04b67',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','waiting_dependency',NULL,NULL,0,1798815759.9886837005,NULL,NULL,1798815759.9886837005,1798815759.9886837005,'run.waiting_dependency.tasks','waiting for its dependencies','[]',11798815759.9886837,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('3a36caf6-9a32-4cc2-ab05-5db7461ed26a',NULL,NULL,'{}','leasehold:merge','{"task": "24bc675d-f338-45fd-b4d9-9a503a3e8a48", "name": "typo", "base_branch": "main", "limit": "merge:main:0e71f65a", "is_revert": false, "is_restored": false, "accepted": "", "repairs": 0, "obstacle": ""}','queued',NULL,NULL,0,1798815760.4353039265,NULL,NULL,1798815760.4353039265,NULL,NULL,NULL,NULL,11798815760.435304641,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:merge:main:0e71f65a", "leasehold:option:merge", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('8ed9cda0-1b19-4c01-9675-baa8de6c7379',NULL,NULL,'{}','claude','{"prompt": "once more"}','queued',NULL,NULL,0,1798815760.714003086,NULL,NULL,1798815760.714003086,NULL,NULL,NULL,NULL,11798815760.714002609,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:claude", "leasehold:agents", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('39ec94c7-cea4-4f6a-8f75-3b20d82ec9b3',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}','queued',NULL,NULL,0,1798815760.8057973385,NULL,NULL,1798815760.8057973385,NULL,NULL,NULL,NULL,11798815760.805797576,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:batch:pending:394a9e6d", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('a4486e50-dfe9-41b2-9319-430484079dba',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}','queued',NULL,NULL,0,1798815760.8057973385,NULL,NULL,1798815760.8057973385,NULL,NULL,NULL,NULL,11798815760.805797576,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:batch:pending:394a9e6d", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('7d05cbb6-e361-4f60-a186-31f4320c4ed7',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$SHAPE\" = round ]"]}','queued',NULL,NULL,0,1798815761.0350060462,NULL,NULL,1798815761.0350060462,NULL,NULL,NULL,NULL,11798815761.035005569,NULL,NULL,NULL,0,'["leasehold:permitted", "leasehold:env"]','host',NULL,NULL);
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
INSERT INTO status_transitions VALUES('01a2d1c624de75e7ad12ea90ba1b4dee','schedule_run','a50d92cc-770d-4ed3-8fce-f09e74fd9fc0','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815753.4380369186,'{}');
INSERT INTO status_transitions VALUES('01a2d1c62515767f877256f701f35800','schedule_run','a50d92cc-770d-4ed3-8fce-f09e74fd9fc0','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798815753.4939861297,'{}');
INSERT INTO status_transitions VALUES('01a2d1c627b4713eb3b118a87ad60ae0','schedule_run','933b9a1a-656a-4496-a08e-b24e2c025358','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815754.1641640662,'{}');
INSERT INTO status_transitions VALUES('01a2d1c627e072039c0475258fe68957','schedule_run','933b9a1a-656a-4496-a08e-b24e2c025358','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798815754.2088751792,'{}');
INSERT INTO status_transitions VALUES('01a2d1c627e072039c04752464f9ea55','schedule_run','50d6e4f4-9205-4448-93b3-658de93918b1','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815754.208758831,'{}');
INSERT INTO status_transitions VALUES('01a2d1c6280775938d09094c8aca9189','schedule_run','50d6e4f4-9205-4448-93b3-658de93918b1','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798815754.247891426,'{}');
INSERT INTO status_transitions VALUES('01a2d1c6282075f4ab7695faaf5d3750','schedule_run','3758aa76-f616-4b92-a0d2-263134a2cab6','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815754.2720324993,'{}');
INSERT INTO status_transitions VALUES('01a2d1c6283c73a098ac49fb6986abcf','schedule_run','3758aa76-f616-4b92-a0d2-263134a2cab6','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798815754.3007931709,'{}');
INSERT INTO status_transitions VALUES('01a2d1c628587073aafd7daf55dc8659','schedule_run','c7851401-ba3c-4cf4-82c0-97ae24c23112','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815754.3286626339,'{}');
INSERT INTO status_transitions VALUES('01a2d1c6289b71e58a9eaa18466d3f16','schedule_run','c7851401-ba3c-4cf4-82c0-97ae24c23112','running','failed','run.failed.exit_nonzero','exit code 7','[]','system','task_worker',1798815754.3957321644,'{}');
INSERT INTO status_transitions VALUES('01a2d1c628b0721e86f741f06f60a3cf','schedule_run','5528ccb9-fc27-4a09-a4db-c9aceb0f8288','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815754.4169652462,'{}');
INSERT INTO status_transitions VALUES('01a2d1c628b176ff88ea2ce16b45d9a7','schedule_run','993cc768-5c1d-40a1-904c-d92c2c024de4','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815754.4170243739,'{}');
INSERT INTO status_transitions VALUES('01a2d1c628e8761aac76a9f3fb9c7f42','schedule_run','5528ccb9-fc27-4a09-a4db-c9aceb0f8288','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798815754.4724035262,'{}');
INSERT INTO status_transitions VALUES('01a2d1c628e974d29da5d58df685c7e1','dispatch','01a2d1c6289b71e58a9eaa18466d3f16','pending','delivering','dispatch.delivering.attempt','attempt 1 of 12 by 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815754.4734606742,'{}');
INSERT INTO status_transitions VALUES('01a2d1c6290676c1b059bcacbe5d53ed','schedule_run','993cc768-5c1d-40a1-904c-d92c2c024de4','running','failed','run.failed.exit_nonzero','exit code -9','[]','system','task_worker',1798815754.5021934509,'{}');
INSERT INTO status_transitions VALUES('01a2d1c6291b733e99900194acc3ea24','dispatch','01a2d1c6289b71e58a9eaa18466d3f16','delivering','delivered','dispatch.delivered.transport_ok','the receiver accepted it','[]','system','8a265385:9013c8b4',1798815754.5239150524,'{}');
INSERT INTO status_transitions VALUES('01a2d1c6292876e68687acb94d217052','dispatch','01a2d1c628e8761aac76a9f3fb9c7f42','pending','delivering','dispatch.delivering.attempt','attempt 1 of 1 by 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815754.536607027,'{}');
INSERT INTO status_transitions VALUES('01a2d1c629357493b39ef864fe4a8e44','dispatch','01a2d1c628e8761aac76a9f3fb9c7f42','delivering','dead_letter','dispatch.dead_letter.max_attempts','exit code 1','[]','system','8a265385:9013c8b4',1798815754.5498070716,'{}');
INSERT INTO status_transitions VALUES('01a2d1c6294275fbb292fa5705592239','schedule_run','54d07d44-c7a8-4188-b631-f65dfb2a6966','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815754.5627586841,'{}');
INSERT INTO status_transitions VALUES('01a2d1c6296274149d006b5438535de9','schedule_run','54d07d44-c7a8-4188-b631-f65dfb2a6966','running','retry_wait','run.retry_wait.backoff','failure 1 of 3 (exit code 1): next attempt in 0.0 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]','system','task_worker',1798815754.5940291881,'{}');
INSERT INTO status_transitions VALUES('01a2d1c6296e77c090f372018a68e1c4','schedule_run','dac42b68-385f-4c1a-8be4-e3804b87e2bd','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815754.6064491272,'{}');
INSERT INTO status_transitions VALUES('01a2d1c6298d778b98bb4db9ca5b5fca','schedule_run','54d07d44-c7a8-4188-b631-f65dfb2a6966','retry_wait','queued','run.queued.retry_due','backoff elapsed','[]','system','task_worker',1798815754.6377925872,'{}');
INSERT INTO status_transitions VALUES('01a2d1c6299d707ba62706bcb74555c5','schedule_run','54d07d44-c7a8-4188-b631-f65dfb2a6966','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815754.653455019,'{}');
INSERT INTO status_transitions VALUES('01a2d1c629b373708226a3d52bcfd340','schedule_run','6a2f2e7a-979c-416f-a390-11103aa5e497','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815754.675456047,'{}');
INSERT INTO status_transitions VALUES('01a2d1c629be7784a05f4c2e7390c5e9','schedule_run','54d07d44-c7a8-4188-b631-f65dfb2a6966','running','retry_wait','run.retry_wait.backoff','failure 2 of 3 (exit code 1): next attempt in 0.0 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]','system','task_worker',1798815754.6865904331,'{}');
INSERT INTO status_transitions VALUES('01a2d1c62a0e771aad45f78a3c317622','schedule_run','dac42b68-385f-4c1a-8be4-e3804b87e2bd','running','timed_out','run.timed_out.deadline','the task took longer than its 0.1 s','[]','system','task_worker',1798815754.7660975455,'{}');
INSERT INTO status_transitions VALUES('01a2d1c62a2e760d9e5d81b21db8485c','schedule_run','54d07d44-c7a8-4188-b631-f65dfb2a6966','retry_wait','queued','run.queued.retry_due','backoff elapsed','[]','system','task_worker',1798815754.7986392975,'{}');
INSERT INTO status_transitions VALUES('01a2d1c62a337251a0ec25e097498106','schedule_run','6a2f2e7a-979c-416f-a390-11103aa5e497','running','failed','run.failed.contract_unmet','exit code 0, but the contract is not met: the check "false" ended with exit code 1','[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\"false\"", "timeout": 60.0, "end": {"failed": 1}}}}}]','system','task_worker',1798815754.803294897,'{}');
INSERT INTO status_transitions VALUES('01a2d1c62a6070cbabf42212b82340ec','schedule_run','54d07d44-c7a8-4188-b631-f65dfb2a6966','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815754.8484716415,'{}');
INSERT INTO status_transitions VALUES('01a2d1c62abc772b9e54d3f46ec6714d','schedule_run','54d07d44-c7a8-4188-b631-f65dfb2a6966','running','failed','run.failed.exit_nonzero','exit code 1','[]','system','task_worker',1798815754.9409875869,'{}');
INSERT INTO status_transitions VALUES('01a2d1c62ae57433945971a9eb0eb614','schedule_run','ebd3add8-261e-4212-a84d-6cb41f489302','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815754.9819483757,'{}');
INSERT INTO status_transitions VALUES('01a2d1c62b717422917e477b9d9be33c','schedule_run','ebd3add8-261e-4212-a84d-6cb41f489302','running','failed','run.failed.exit_nonzero','step 2: exit code 1','[]','system','task_worker',1798815755.1214857101,'{}');
INSERT INTO status_transitions VALUES('01a2d1c62b9f7259b1c756ad7fcf21fd','schedule_run','96978437-0744-45c8-9625-a93a95e1b576','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815755.1671273707,'{}');
INSERT INTO status_transitions VALUES('01a2d1c62d9477c0b7489ce7ca6087cd','schedule_run','96978437-0744-45c8-9625-a93a95e1b576','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798815755.668046236,'{}');
INSERT INTO status_transitions VALUES('01a2d1c62dc071eba43fd2a916cc7550','schedule_run','61bf9e4f-855e-4a72-a943-f67614ab2605','queued','skipped','run.skipped.expired','expired before it started','[]','system','task_worker',1798815755.712123394,'{}');
INSERT INTO status_transitions VALUES('01a2d1c62dd974a8a2d5e43fedbd1d19','schedule_run','24bc675d-f338-45fd-b4d9-9a503a3e8a48','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815755.7374081611,'{}');
INSERT INTO status_transitions VALUES('01a2d1c62ec973a7a64cc172f73ae30d','schedule_run','cb57c6f1-e52b-4073-b520-e3df84c19ca5','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815755.9779849052,'{}');
INSERT INTO status_transitions VALUES('01a2d1c62fdc7145a8c18559089dcdae','schedule_run','23fefc38-dc49-4b92-b42d-f25694e476ea','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815756.2520179747,'{}');
INSERT INTO status_transitions VALUES('01a2d1c62fdc7145a8c1855a0c554392','schedule_run','f3621b8d-4a05-4af3-8d02-4dfdabd3a191','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815756.2520816326,'{}');
INSERT INTO status_transitions VALUES('01a2d1c6306d75f39793aae83929e4df','schedule_run','f3621b8d-4a05-4af3-8d02-4dfdabd3a191','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798815756.3974289894,'{}');
INSERT INTO status_transitions VALUES('01a2d1c6306d75f39793aae97ffad334','schedule_run','23fefc38-dc49-4b92-b42d-f25694e476ea','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798815756.397535324,'{}');
INSERT INTO status_transitions VALUES('01a2d1c6321c7384b39883e75498d9bd','schedule_run','37e1b8b6-dbf3-4ccf-ac5a-3ea0237589a7','queued','cancelled','run.cancelled.orchestrator','task application cancelled before lease','[]','operator','user-a@host-a',1798815756.828555107,'{}');
INSERT INTO status_transitions VALUES('01a2d1c6326577c2a8739390468389ac','schedule_run','cb57c6f1-e52b-4073-b520-e3df84c19ca5','running','failed','run.failed.exit_nonzero','exit code 1','[]','system','task_worker',1798815756.9013962745,'{}');
INSERT INTO status_transitions VALUES('01a2d1c632ad70aca840dd84844c4139','schedule_run','24bc675d-f338-45fd-b4d9-9a503a3e8a48','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798815756.9731874465,'{}');
INSERT INTO status_transitions VALUES('01a2d1c63bb8754983c203ddce691ef2','schedule_run','d82abcdf-fe33-4119-8df5-923e07c972ad','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815759.2889909743,'{}');
INSERT INTO status_transitions VALUES('01a2d1c63be770aa8489da2009b58340','schedule_run','d82abcdf-fe33-4119-8df5-923e07c972ad','running','failed','run.failed.exit_nonzero','exit code -9','[]','system','task_worker',1798815759.3352127075,'{}');
INSERT INTO status_transitions VALUES('01a2d1c63c937139bc7105c07540eab0','schedule_run','219052d8-4543-454c-96e4-694488001d62','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815759.5072278975,'{}');
INSERT INTO status_transitions VALUES('01a2d1c63cad75bd8fccd5f73eb1aff6','schedule_run','219052d8-4543-454c-96e4-694488001d62','running','retry_wait','run.retry_wait.backoff','failure 1 of 2 (exit code 1): next attempt in 6347776.7 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]','system','task_worker',1798815759.5331580639,'{}');
INSERT INTO status_transitions VALUES('01a2d1c63d7e7313848409a988ea1ec4','schedule_run','f83ec8ae-74eb-4b4d-b3a2-759e6c95798c','queued','running','run.started.ok','claimed by host worker 8a265385:9013c8b4','[]','system','8a265385:9013c8b4',1798815759.7428364753,'{}');
INSERT INTO status_transitions VALUES('01a2d1c63de57228b912dd642597233d','schedule_run','f6ede2c5-294a-4372-b84e-266334649a2a','queued','waiting_dependency','run.waiting_dependency.not_before','waiting for its start time','[]','operator','user-a@host-a',1798815759.8454511165,'{}');
INSERT INTO status_transitions VALUES('01a2d1c63e747517b9e8ffb2f06d919e','schedule_run','dcb717cd-1fea-4b3c-ba2c-d5a844a04b67','queued','waiting_dependency','run.waiting_dependency.tasks','waiting for its dependencies','[]','operator','user-a@host-a',1798815759.9886837005,'{}');
CREATE TABLE workers (
  worker_id               TEXT NOT NULL PRIMARY KEY,
  advertised_capabilities JSON NOT NULL DEFAULT '[]',
  execution_targets       JSON NOT NULL DEFAULT '[]',
  last_heartbeat_at       REAL NOT NULL,
  leased_run_id           TEXT REFERENCES schedule_runs(id)
);
INSERT INTO workers VALUES('8a265385:9013c8b4','["leasehold", "leasehold:formats", "leasehold:batches", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:metric", "leasehold:option:network", "leasehold:option:no_prepare", "leasehold:option:on_host", "leasehold:option:output_file", "leasehold:option:repair", "leasehold:option:resumes", "leasehold:option:source", "leasehold:option:squash", "leasehold:option:trust_values", "leasehold:on:host-a", "leasehold:permitted", "leasehold:env", "leasehold:agents", "leasehold:worktrees", "leasehold:quotas", "leasehold:studio:8a265385"]','["host"]',1798815753.3657069206,NULL);
CREATE TABLE schema_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO schema_meta VALUES('version','4');
INSERT INTO schema_meta VALUES('lineage','lionagi');
INSERT INTO schema_meta VALUES('created_at','1798815753');
CREATE TABLE leasehold_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO leasehold_meta VALUES('store_id','e5de0f3f1458884a68dfa7e1f5b7f1e9');
INSERT INTO leasehold_meta VALUES('created_at','1798815753');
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
INSERT INTO leasehold_tasks VALUES('933b9a1a-656a-4496-a08e-b24e2c025358','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('50d6e4f4-9205-4448-93b3-658de93918b1','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'build',1798815754.1771252155,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('3758aa76-f616-4b92-a0d2-263134a2cab6','{"env": {"COLOUR": "***3758aa76-f616-4b92-a0d2-263134a2cab6:cde9573a"}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('c7851401-ba3c-4cf4-82c0-97ae24c23112','{"notify": {"to": "command:tell", "attempts": 12}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('5528ccb9-fc27-4a09-a4db-c9aceb0f8288','{"notify": {"to": "command:false", "attempts": 1}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('993cc768-5c1d-40a1-904c-d92c2c024de4','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('54d07d44-c7a8-4188-b631-f65dfb2a6966','{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0}}',NULL,NULL,NULL,NULL,NULL,0,3,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('dac42b68-385f-4c1a-8be4-e3804b87e2bd','{"timeout": 0.1}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('6a2f2e7a-979c-416f-a390-11103aa5e497','{"contract": {"check": {"argv": ["false"], "timeout": 60.0}}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('61bf9e4f-855e-4a72-a943-f67614ab2605','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,1798815755.6880328655,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('37e1b8b6-dbf3-4ccf-ac5a-3ea0237589a7','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('ebd3add8-261e-4212-a84d-6cb41f489302','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('96978437-0744-45c8-9625-a93a95e1b576','{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit"}, "snapshot": "/fixture/state/environments/fc4bd291e1787910955ed1ad9a62168d/01a2d1c62b3974ddb9368e1d425e9655"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('24bc675d-f338-45fd-b4d9-9a503a3e8a48','{"cwd": "/fixture/shop", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "b7eb86392e9f7cbb07eb1ff8b0422d2a4eccc667", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/fc4bd291e1787910955ed1ad9a62168d/01a2d1c62d68746fb28d7ab44893e734"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'typo',1798815755.7173175811,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('cb57c6f1-e52b-4073-b520-e3df84c19ca5','{"cwd": "/fixture/shop", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "b7eb86392e9f7cbb07eb1ff8b0422d2a4eccc667", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/fc4bd291e1787910955ed1ad9a62168d/01a2d1c62e527287acbf3ffe398f53e4"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,'boot-a:fe00:10011118',1798819356.4355914592,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('23fefc38-dc49-4b92-b42d-f25694e476ea','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/fc4bd291e1787910955ed1ad9a62168d/01a2d1c62f617396a0b186ffbb8f26ba", "batch": "b56be567-7ba9-435f-b133-f66bac2768bb", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'sweep.1',1798815756.1373279094,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('f3621b8d-4a05-4af3-8d02-4dfdabd3a191','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/fc4bd291e1787910955ed1ad9a62168d/01a2d1c62f617396a0b186ffbb8f26ba", "batch": "b56be567-7ba9-435f-b133-f66bac2768bb", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'sweep.2',1798815756.1373279094,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('d82abcdf-fe33-4119-8df5-923e07c972ad','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('219052d8-4543-454c-96e4-694488001d62','{"retry": {"max_failures": 2, "base": 25920000.0, "cap": 25920000.0}}',NULL,NULL,NULL,NULL,NULL,0,1,1805163536.2687199115,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('f83ec8ae-74eb-4b4d-b3a2-759e6c95798c','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('f6ede2c5-294a-4372-b84e-266334649a2a','{}',NULL,NULL,NULL,NULL,NULL,0,0,2662729359.8076772688,NULL,NULL,NULL,NULL,NULL,2662729359.8076772688,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('1d9d6ff9-fbef-4572-9632-9c35ea88360f','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('7f9d40aa-bd92-42c6-99a1-d9d6fc4070a7','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('3424b7ad-d0fa-4cdd-b595-90edf343a30b','{"env": {"COLOUR": "***3424b7ad-d0fa-4cdd-b595-90edf343a30b:ab9e067c"}, "timeout": 3600.0}','{"COLOUR": "blue"}',NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('dcb717cd-1fea-4b3c-ba2c-d5a844a04b67','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('3a36caf6-9a32-4cc2-ab05-5db7461ed26a','{"cwd": "/fixture/shop", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "b7eb86392e9f7cbb07eb1ff8b0422d2a4eccc667", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/fc4bd291e1787910955ed1ad9a62168d/01a2d1c6402f7390898a0d4e8ef8765c", "merge": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'merge:typo',1798815760.4353039265,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('8ed9cda0-1b19-4c01-9675-baa8de6c7379','{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit", "reply_to": "96978437-0744-45c8-9625-a93a95e1b576"}, "snapshot": "/fixture/state/environments/fc4bd291e1787910955ed1ad9a62168d/01a2d1c6414774098bd0c2c78f1a11af"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'again',1798815760.714003086,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('39ec94c7-cea4-4f6a-8f75-3b20d82ec9b3','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/fc4bd291e1787910955ed1ad9a62168d/01a2d1c641a172caaa721a632757a834", "batch": "394a9e6d-15c6-457f-8c00-8e080fe413cb", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'pending.1',1798815760.8057973385,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('a4486e50-dfe9-41b2-9319-430484079dba','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/fc4bd291e1787910955ed1ad9a62168d/01a2d1c641a172caaa721a632757a834", "batch": "394a9e6d-15c6-457f-8c00-8e080fe413cb", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'pending.2',1798815760.8057973385,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('7d05cbb6-e361-4f60-a186-31f4320c4ed7','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/fc4bd291e1787910955ed1ad9a62168d/01a2d1c64287725283ede654e907b221"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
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
INSERT INTO leasehold_steps VALUES('6a2f2e7a-979c-416f-a390-11103aa5e497',1001,NULL,'check',1,1798815754.7221283912,1798815754.7221283912,1,'the check "false" ended with exit code 1');
INSERT INTO leasehold_steps VALUES('ebd3add8-261e-4212-a84d-6cb41f489302',1,NULL,'command',1,1798815755.0454325676,1798815755.0593144893,0,NULL);
INSERT INTO leasehold_steps VALUES('ebd3add8-261e-4212-a84d-6cb41f489302',2,NULL,'command',1,1798815755.0593376159,1798815755.0743503571,1,NULL);
CREATE TABLE leasehold_keys (
  "key"        TEXT NOT NULL PRIMARY KEY,
  payload_hash TEXT NOT NULL,
  task_id      TEXT NOT NULL,
  created_at   REAL NOT NULL
);
INSERT INTO leasehold_keys VALUES('gone:1','1d36b34a046fa389714a23006eb24618998ee91d857642d995a1d771445919ec','a50d92cc-770d-4ed3-8fce-f09e74fd9fc0',1798815753.2387049198);
INSERT INTO leasehold_keys VALUES('nightly:1','522bc436ddaf7d56839b145a7355c5ac8d4b2dbaf69b73211d3579d20b016153','933b9a1a-656a-4496-a08e-b24e2c025358',1798815754.1113073826);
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
INSERT INTO leasehold_pauses VALUES('kind','agent',1798815753.8068099022,'operator','user-a@host-a',NULL);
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
INSERT INTO leasehold_workers VALUES('8a265385:9013c8b4','["claude", "codex", "command", "gemini", "workflow"]','["claude", "false", "sh", "sleep", "tell", "true"]',10.0,'boot-a:fe00:10011118',NULL,NULL,4,NULL,'host-a','0.8.0',NULL,NULL,NULL,NULL);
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
INSERT INTO dispatch_outbox VALUES('01a2d1c6289b71e58a9eaa18466d3f16','leasehold.task_ended','command:tell','{"type": "leasehold.task_ended", "event": "01a2d1c6289b71e58a9eaa18466d3f16", "timestamp": "2027-01-01T15:02:34.395Z", "data": {"task_id": "c7851401-ba3c-4cf4-82c0-97ae24c23112", "kind": "command", "status": "failed", "reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "created_at": 1798815754.284856, "ended_at": 1798815754.3957322, "run_id": "c7851401-ba3c-4cf4-82c0-97ae24c23112", "name": null, "needs_attention": true, "branch": null, "diffstat": null}, "title": "Task c7851401 failed", "text": "Task c7851401 failed after 67 ms: exit code 7."}','leasehold.task_ended:c7851401-ba3c-4cf4-82c0-97ae24c23112','delivered',1,12,11798815769.473461151,0,NULL,NULL,'c7851401-ba3c-4cf4-82c0-97ae24c23112',NULL,1798815754.3957321644,NULL,1798815754.5239150524);
INSERT INTO dispatch_outbox VALUES('01a2d1c628e8761aac76a9f3fb9c7f42','leasehold.task_ended','command:false','{"type": "leasehold.task_ended", "event": "01a2d1c628e8761aac76a9f3fb9c7f42", "timestamp": "2027-01-01T15:02:34.472Z", "data": {"task_id": "5528ccb9-fc27-4a09-a4db-c9aceb0f8288", "kind": "command", "status": "completed", "reason_code": "run.completed.ok", "exit_code": 0, "attempts": 1, "created_at": 1798815754.340611, "ended_at": 1798815754.4724035, "run_id": "5528ccb9-fc27-4a09-a4db-c9aceb0f8288", "name": null, "needs_attention": false, "branch": null, "diffstat": null}, "title": "Task 5528ccb9 completed", "text": "Task 5528ccb9 completed in 55 ms."}','leasehold.task_ended:5528ccb9-fc27-4a09-a4db-c9aceb0f8288','dead_letter',1,1,11798815769.536607742,0,NULL,NULL,'5528ccb9-fc27-4a09-a4db-c9aceb0f8288','exit code 1',1798815754.4724035262,NULL,1798815754.5498070716);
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
INSERT INTO leasehold_events VALUES(1,0,1798815753.2387049198,'a50d92cc-770d-4ed3-8fce-f09e74fd9fc0','queued',NULL);
INSERT INTO leasehold_events VALUES(2,0,1798815753.4380369186,'a50d92cc-770d-4ed3-8fce-f09e74fd9fc0',NULL,'01a2d1c624de75e7ad12ea90ba1b4dee');
INSERT INTO leasehold_events VALUES(3,0,1798815753.4939861297,'a50d92cc-770d-4ed3-8fce-f09e74fd9fc0',NULL,'01a2d1c62515767f877256f701f35800');
INSERT INTO leasehold_events VALUES(4,0,1798815754.1113073826,'933b9a1a-656a-4496-a08e-b24e2c025358','queued',NULL);
INSERT INTO leasehold_events VALUES(5,0,1798815754.1641640662,'933b9a1a-656a-4496-a08e-b24e2c025358',NULL,'01a2d1c627b4713eb3b118a87ad60ae0');
INSERT INTO leasehold_events VALUES(6,0,1798815754.1771252155,'50d6e4f4-9205-4448-93b3-658de93918b1','queued',NULL);
INSERT INTO leasehold_events VALUES(7,0,1798815754.2088751792,'933b9a1a-656a-4496-a08e-b24e2c025358',NULL,'01a2d1c627e072039c0475258fe68957');
INSERT INTO leasehold_events VALUES(8,0,1798815754.208758831,'50d6e4f4-9205-4448-93b3-658de93918b1',NULL,'01a2d1c627e072039c04752464f9ea55');
INSERT INTO leasehold_events VALUES(9,0,1798815754.2366991042,'3758aa76-f616-4b92-a0d2-263134a2cab6','queued',NULL);
INSERT INTO leasehold_events VALUES(10,0,1798815754.247891426,'50d6e4f4-9205-4448-93b3-658de93918b1',NULL,'01a2d1c6280775938d09094c8aca9189');
INSERT INTO leasehold_events VALUES(11,0,1798815754.2720324993,'3758aa76-f616-4b92-a0d2-263134a2cab6',NULL,'01a2d1c6282075f4ab7695faaf5d3750');
INSERT INTO leasehold_events VALUES(12,0,1798815754.284856081,'c7851401-ba3c-4cf4-82c0-97ae24c23112','queued',NULL);
INSERT INTO leasehold_events VALUES(13,0,1798815754.3007931709,'3758aa76-f616-4b92-a0d2-263134a2cab6',NULL,'01a2d1c6283c73a098ac49fb6986abcf');
INSERT INTO leasehold_events VALUES(14,0,1798815754.3286626339,'c7851401-ba3c-4cf4-82c0-97ae24c23112',NULL,'01a2d1c628587073aafd7daf55dc8659');
INSERT INTO leasehold_events VALUES(15,0,1798815754.340610981,'5528ccb9-fc27-4a09-a4db-c9aceb0f8288','queued',NULL);
INSERT INTO leasehold_events VALUES(16,0,1798815754.39792037,'993cc768-5c1d-40a1-904c-d92c2c024de4','queued',NULL);
INSERT INTO leasehold_events VALUES(17,0,1798815754.3957321644,'c7851401-ba3c-4cf4-82c0-97ae24c23112',NULL,'01a2d1c6289b71e58a9eaa18466d3f16');
INSERT INTO leasehold_events VALUES(18,0,1798815754.4169652462,'5528ccb9-fc27-4a09-a4db-c9aceb0f8288',NULL,'01a2d1c628b0721e86f741f06f60a3cf');
INSERT INTO leasehold_events VALUES(19,0,1798815754.4170243739,'993cc768-5c1d-40a1-904c-d92c2c024de4',NULL,'01a2d1c628b176ff88ea2ce16b45d9a7');
INSERT INTO leasehold_events VALUES(20,0,1798815754.4724035262,'5528ccb9-fc27-4a09-a4db-c9aceb0f8288',NULL,'01a2d1c628e8761aac76a9f3fb9c7f42');
INSERT INTO leasehold_events VALUES(21,0,1798815754.489020586,'54d07d44-c7a8-4188-b631-f65dfb2a6966','queued',NULL);
INSERT INTO leasehold_events VALUES(22,0,1798815754.5021934509,'993cc768-5c1d-40a1-904c-d92c2c024de4',NULL,'01a2d1c6290676c1b059bcacbe5d53ed');
INSERT INTO leasehold_events VALUES(23,0,1798815754.5627586841,'54d07d44-c7a8-4188-b631-f65dfb2a6966',NULL,'01a2d1c6294275fbb292fa5705592239');
INSERT INTO leasehold_events VALUES(24,0,1798815754.5872890948,'dac42b68-385f-4c1a-8be4-e3804b87e2bd','queued',NULL);
INSERT INTO leasehold_events VALUES(25,0,1798815754.5940291881,'54d07d44-c7a8-4188-b631-f65dfb2a6966',NULL,'01a2d1c6296274149d006b5438535de9');
INSERT INTO leasehold_events VALUES(26,0,1798815754.6064491272,'dac42b68-385f-4c1a-8be4-e3804b87e2bd',NULL,'01a2d1c6296e77c090f372018a68e1c4');
INSERT INTO leasehold_events VALUES(27,0,1798815754.6377925872,'54d07d44-c7a8-4188-b631-f65dfb2a6966',NULL,'01a2d1c6298d778b98bb4db9ca5b5fca');
INSERT INTO leasehold_events VALUES(28,0,1798815754.653455019,'54d07d44-c7a8-4188-b631-f65dfb2a6966',NULL,'01a2d1c6299d707ba62706bcb74555c5');
INSERT INTO leasehold_events VALUES(29,0,1798815754.653213501,'6a2f2e7a-979c-416f-a390-11103aa5e497','queued',NULL);
INSERT INTO leasehold_events VALUES(30,0,1798815754.675456047,'6a2f2e7a-979c-416f-a390-11103aa5e497',NULL,'01a2d1c629b373708226a3d52bcfd340');
INSERT INTO leasehold_events VALUES(31,0,1798815754.6865904331,'54d07d44-c7a8-4188-b631-f65dfb2a6966',NULL,'01a2d1c629be7784a05f4c2e7390c5e9');
INSERT INTO leasehold_events VALUES(32,0,1798815754.7489955425,'61bf9e4f-855e-4a72-a943-f67614ab2605','queued',NULL);
INSERT INTO leasehold_events VALUES(33,0,1798815754.7660975455,'dac42b68-385f-4c1a-8be4-e3804b87e2bd',NULL,'01a2d1c62a0e771aad45f78a3c317622');
INSERT INTO leasehold_events VALUES(34,0,1798815754.7986392975,'54d07d44-c7a8-4188-b631-f65dfb2a6966',NULL,'01a2d1c62a2e760d9e5d81b21db8485c');
INSERT INTO leasehold_events VALUES(35,0,1798815754.803294897,'6a2f2e7a-979c-416f-a390-11103aa5e497',NULL,'01a2d1c62a337251a0ec25e097498106');
INSERT INTO leasehold_events VALUES(36,0,1798815754.8452758789,'37e1b8b6-dbf3-4ccf-ac5a-3ea0237589a7','queued',NULL);
INSERT INTO leasehold_events VALUES(37,0,1798815754.8484716415,'54d07d44-c7a8-4188-b631-f65dfb2a6966',NULL,'01a2d1c62a6070cbabf42212b82340ec');
INSERT INTO leasehold_events VALUES(38,0,1798815754.9282555579,'ebd3add8-261e-4212-a84d-6cb41f489302','queued',NULL);
INSERT INTO leasehold_events VALUES(39,0,1798815754.9409875869,'54d07d44-c7a8-4188-b631-f65dfb2a6966',NULL,'01a2d1c62abc772b9e54d3f46ec6714d');
INSERT INTO leasehold_events VALUES(40,0,1798815754.9819483757,'ebd3add8-261e-4212-a84d-6cb41f489302',NULL,'01a2d1c62ae57433945971a9eb0eb614');
INSERT INTO leasehold_events VALUES(41,0,1798815755.0872938632,'96978437-0744-45c8-9625-a93a95e1b576','queued',NULL);
INSERT INTO leasehold_events VALUES(42,0,1798815755.1214857101,'ebd3add8-261e-4212-a84d-6cb41f489302',NULL,'01a2d1c62b717422917e477b9d9be33c');
INSERT INTO leasehold_events VALUES(43,0,1798815755.1671273707,'96978437-0744-45c8-9625-a93a95e1b576',NULL,'01a2d1c62b9f7259b1c756ad7fcf21fd');
INSERT INTO leasehold_events VALUES(44,0,1798815755.668046236,'96978437-0744-45c8-9625-a93a95e1b576',NULL,'01a2d1c62d9477c0b7489ce7ca6087cd');
INSERT INTO leasehold_events VALUES(45,0,1798815755.712123394,'61bf9e4f-855e-4a72-a943-f67614ab2605',NULL,'01a2d1c62dc071eba43fd2a916cc7550');
INSERT INTO leasehold_events VALUES(46,0,1798815755.7173175811,'24bc675d-f338-45fd-b4d9-9a503a3e8a48','queued',NULL);
INSERT INTO leasehold_events VALUES(47,0,1798815755.7374081611,'24bc675d-f338-45fd-b4d9-9a503a3e8a48',NULL,'01a2d1c62dd974a8a2d5e43fedbd1d19');
INSERT INTO leasehold_events VALUES(48,0,1798815755.9138917922,'cb57c6f1-e52b-4073-b520-e3df84c19ca5','queued',NULL);
INSERT INTO leasehold_events VALUES(49,0,1798815755.9779849052,'cb57c6f1-e52b-4073-b520-e3df84c19ca5',NULL,'01a2d1c62ec973a7a64cc172f73ae30d');
INSERT INTO leasehold_events VALUES(50,0,1798815756.1373279094,'23fefc38-dc49-4b92-b42d-f25694e476ea','queued',NULL);
INSERT INTO leasehold_events VALUES(51,0,1798815756.1373279094,'f3621b8d-4a05-4af3-8d02-4dfdabd3a191','queued',NULL);
INSERT INTO leasehold_events VALUES(52,0,1798815756.2520179747,'23fefc38-dc49-4b92-b42d-f25694e476ea',NULL,'01a2d1c62fdc7145a8c18559089dcdae');
INSERT INTO leasehold_events VALUES(53,0,1798815756.2520816326,'f3621b8d-4a05-4af3-8d02-4dfdabd3a191',NULL,'01a2d1c62fdc7145a8c1855a0c554392');
INSERT INTO leasehold_events VALUES(54,0,1798815756.3974289894,'f3621b8d-4a05-4af3-8d02-4dfdabd3a191',NULL,'01a2d1c6306d75f39793aae83929e4df');
INSERT INTO leasehold_events VALUES(55,0,1798815756.397535324,'23fefc38-dc49-4b92-b42d-f25694e476ea',NULL,'01a2d1c6306d75f39793aae97ffad334');
INSERT INTO leasehold_events VALUES(56,0,1798815756.828555107,'37e1b8b6-dbf3-4ccf-ac5a-3ea0237589a7',NULL,'01a2d1c6321c7384b39883e75498d9bd');
INSERT INTO leasehold_events VALUES(57,0,1798815756.9013962745,'cb57c6f1-e52b-4073-b520-e3df84c19ca5',NULL,'01a2d1c6326577c2a8739390468389ac');
INSERT INTO leasehold_events VALUES(58,0,1798815756.9731874465,'24bc675d-f338-45fd-b4d9-9a503a3e8a48',NULL,'01a2d1c632ad70aca840dd84844c4139');
INSERT INTO leasehold_events VALUES(59,0,1798815759.2396178245,'d82abcdf-fe33-4119-8df5-923e07c972ad','queued',NULL);
INSERT INTO leasehold_events VALUES(60,0,1798815759.2889909743,'d82abcdf-fe33-4119-8df5-923e07c972ad',NULL,'01a2d1c63bb8754983c203ddce691ef2');
INSERT INTO leasehold_events VALUES(61,0,1798815759.3352127075,'d82abcdf-fe33-4119-8df5-923e07c972ad',NULL,'01a2d1c63be770aa8489da2009b58340');
INSERT INTO leasehold_events VALUES(62,0,1798815759.479430437,'219052d8-4543-454c-96e4-694488001d62','queued',NULL);
INSERT INTO leasehold_events VALUES(63,0,1798815759.5072278975,'219052d8-4543-454c-96e4-694488001d62',NULL,'01a2d1c63c937139bc7105c07540eab0');
INSERT INTO leasehold_events VALUES(64,0,1798815759.5331580639,'219052d8-4543-454c-96e4-694488001d62',NULL,'01a2d1c63cad75bd8fccd5f73eb1aff6');
INSERT INTO leasehold_events VALUES(65,0,1798815759.7225401401,'f83ec8ae-74eb-4b4d-b3a2-759e6c95798c','queued',NULL);
INSERT INTO leasehold_events VALUES(66,0,1798815759.7428364753,'f83ec8ae-74eb-4b4d-b3a2-759e6c95798c',NULL,'01a2d1c63d7e7313848409a988ea1ec4');
INSERT INTO leasehold_events VALUES(67,0,1798815759.8454511165,'f6ede2c5-294a-4372-b84e-266334649a2a','queued',NULL);
INSERT INTO leasehold_events VALUES(68,0,1798815759.8454511165,'f6ede2c5-294a-4372-b84e-266334649a2a',NULL,'01a2d1c63de57228b912dd642597233d');
INSERT INTO leasehold_events VALUES(69,0,1798815759.8952834606,'1d9d6ff9-fbef-4572-9632-9c35ea88360f','queued',NULL);
INSERT INTO leasehold_events VALUES(70,0,1798815759.9255914688,'7f9d40aa-bd92-42c6-99a1-d9d6fc4070a7','queued',NULL);
INSERT INTO leasehold_events VALUES(71,0,1798815759.9517920016,'3424b7ad-d0fa-4cdd-b595-90edf343a30b','queued',NULL);
INSERT INTO leasehold_events VALUES(72,0,1798815759.9886837005,'dcb717cd-1fea-4b3c-ba2c-d5a844a04b67','queued',NULL);
INSERT INTO leasehold_events VALUES(73,0,1798815759.9886837005,'dcb717cd-1fea-4b3c-ba2c-d5a844a04b67',NULL,'01a2d1c63e747517b9e8ffb2f06d919e');
INSERT INTO leasehold_events VALUES(74,0,1798815760.4353039265,'3a36caf6-9a32-4cc2-ab05-5db7461ed26a','queued',NULL);
INSERT INTO leasehold_events VALUES(75,0,1798815760.714003086,'8ed9cda0-1b19-4c01-9675-baa8de6c7379','queued',NULL);
INSERT INTO leasehold_events VALUES(76,0,1798815760.8057973385,'39ec94c7-cea4-4f6a-8f75-3b20d82ec9b3','queued',NULL);
INSERT INTO leasehold_events VALUES(77,0,1798815760.8057973385,'a4486e50-dfe9-41b2-9319-430484079dba','queued',NULL);
INSERT INTO leasehold_events VALUES(78,0,1798815761.0350060462,'7d05cbb6-e361-4f60-a186-31f4320c4ed7','queued',NULL);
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
INSERT INTO leasehold_limits VALUES('merge:main:0e71f65a',1,NULL,NULL);
INSERT INTO leasehold_limits VALUES('batch:pending:394a9e6d',1,NULL,NULL);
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
INSERT INTO leasehold_dependencies VALUES('dcb717cd-1fea-4b3c-ba2c-d5a844a04b67','3424b7ad-d0fa-4cdd-b595-90edf343a30b',1,NULL);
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
INSERT INTO leasehold_schedules VALUES('nightly','0 2 * * *','UTC',3600.0,0.0,'skip','{"spec": {"action_kind": "command", "args": {"action_command": "true"}, "execution_target": "host", "required_capabilities": ["leasehold:permitted", "leasehold:env"], "concurrency_key": null, "library_ref": null, "library_content_hash": null}, "settings": {"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/fc4bd291e1787910955ed1ad9a62168d/01a2d1c626cf7385a1d7f228b2e06c41"}, "name": "nightly", "priority": 0, "submitter": "user-a@host-a"}',NULL,NULL,1798815753.9501657486,1798855200.0,1798815754.0494740008,NULL,NULL,NULL);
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
INSERT INTO leasehold_attempts VALUES('219052d8-4543-454c-96e4-694488001d62',1,'8a265385:9013c8b4',1798815759.5331580639,'task',1,NULL,0,0.0,0.0015020000000000000798,6300,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('23fefc38-dc49-4b92-b42d-f25694e476ea',1,'8a265385:9013c8b4',1798815756.397535324,'task',0,NULL,0,0.0014539999999999999973,0.0,6392,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('24bc675d-f338-45fd-b4d9-9a503a3e8a48',1,'8a265385:9013c8b4',1798815756.9731874465,'task',0,NULL,0,0.065741999999999994885,0.029780999999999998445,31348,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('3758aa76-f616-4b92-a0d2-263134a2cab6',1,'8a265385:9013c8b4',1798815754.3007931709,'task',0,NULL,0,0.0019940000000000001126,0.0,6304,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('50d6e4f4-9205-4448-93b3-658de93918b1',1,'8a265385:9013c8b4',1798815754.247891426,'task',0,NULL,0,0.0018740000000000000147,0.0,6300,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('54d07d44-c7a8-4188-b631-f65dfb2a6966',1,'8a265385:9013c8b4',1798815754.5940291881,'task',1,NULL,0,0.0,0.0018840000000000000409,6336,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('54d07d44-c7a8-4188-b631-f65dfb2a6966',2,'8a265385:9013c8b4',1798815754.6865904331,'task',1,NULL,0,0.0018029999999999999152,0.0,6292,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('54d07d44-c7a8-4188-b631-f65dfb2a6966',3,'8a265385:9013c8b4',1798815754.9409875869,'task',1,NULL,0,0.0019109999999999999382,0.0,6304,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('5528ccb9-fc27-4a09-a4db-c9aceb0f8288',1,'8a265385:9013c8b4',1798815754.4724035262,'task',0,NULL,0,0.0017470000000000000719,0.0,6304,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('6a2f2e7a-979c-416f-a390-11103aa5e497',1,'8a265385:9013c8b4',1798815754.803294897,'task',0,NULL,0,0.013615000000000000365,0.0018749999999999999306,33744,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('933b9a1a-656a-4496-a08e-b24e2c025358',1,'8a265385:9013c8b4',1798815754.2088751792,'task',0,NULL,0,0.0015590000000000000558,0.0,6292,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('96978437-0744-45c8-9625-a93a95e1b576',1,'8a265385:9013c8b4',1798815755.668046236,'task',0,NULL,0,0.013452000000000000415,0.003693999999999999801,6432,0,3000,300,0.017999999999999998639);
INSERT INTO leasehold_attempts VALUES('993cc768-5c1d-40a1-904c-d92c2c024de4',1,'8a265385:9013c8b4',1798815754.5021934509,'task',NULL,9,0,0.0018409999999999999715,0.0,6308,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('c7851401-ba3c-4cf4-82c0-97ae24c23112',1,'8a265385:9013c8b4',1798815754.3957321644,'task',7,NULL,0,0.0019719999999999997947,0.0,6304,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('cb57c6f1-e52b-4073-b520-e3df84c19ca5',1,'8a265385:9013c8b4',1798815756.9013962745,'task',1,NULL,0,0.02992500000000000021,0.01590799999999999853,29616,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('d82abcdf-fe33-4119-8df5-923e07c972ad',1,'8a265385:9013c8b4',1798815759.3352127075,'task',NULL,9,0,0.00155299999999999991,0.0,6264,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('dac42b68-385f-4c1a-8be4-e3804b87e2bd',1,'8a265385:9013c8b4',1798815754.7660975455,'timeout',NULL,15,0,0.0032109999999999998786,0.0,6336,1,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('ebd3add8-261e-4212-a84d-6cb41f489302',1,'8a265385:9013c8b4',1798815755.1214857101,'task',1,NULL,0,0.021672000000000000291,0.0030319999999999999729,31720,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('f3621b8d-4a05-4af3-8d02-4dfdabd3a191',1,'8a265385:9013c8b4',1798815756.3974289894,'task',0,NULL,0,0.0,0.0019079999999999999737,6420,0,NULL,NULL,NULL);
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
  is_cut_short INTEGER NOT NULL, subject TEXT,
  PRIMARY KEY (task_id, attempt)
);
INSERT INTO leasehold_agent_runs VALUES('96978437-0744-45c8-9625-a93a95e1b576',1,1798815755.6658532619,'claude','894c178f-0ef8-4ab0-9469-a923df4fdecc',replace('The work is done.\n\n- first finding\n- second finding','\n',char(10)),'[]',NULL,0,NULL);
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
INSERT INTO leasehold_conversations VALUES('96978437-0744-45c8-9625-a93a95e1b576','894c178f-0ef8-4ab0-9469-a923df4fdecc',NULL,'/fixture',3000,300,0.017999999999999998639);
CREATE TABLE leasehold_replies (
  task_id      TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  conversation TEXT NOT NULL
);
INSERT INTO leasehold_replies VALUES('8ed9cda0-1b19-4c01-9675-baa8de6c7379','96978437-0744-45c8-9625-a93a95e1b576');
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
, remote TEXT, imported_head TEXT, imported_branch TEXT, imported_host TEXT, imported_to TEXT, diff_base TEXT);
INSERT INTO leasehold_worktrees VALUES('24bc675d-f338-45fd-b4d9-9a503a3e8a48',1,'24bc675d-f338-45fd-b4d9-9a503a3e8a48','8a265385','host-a','/fixture/shop','/fixture/state/worktrees/24bc675d-8f9199b3','b7eb86392e9f7cbb07eb1ff8b0422d2a4eccc667','main','leasehold/typo','6927ed308b792ffc640a1e948ec2ec65df00510a',1,1,1,1,'removed',NULL,NULL,1798815756.9622700214,'{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "README", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/README b/README\nindex 16984df..41d25f5 100644\n--- a/README\n+++ b/README\n@@ -1 +1 @@\n-teh\n+the\n", "is_truncated": false}',NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_worktrees VALUES('cb57c6f1-e52b-4073-b520-e3df84c19ca5',1,'cb57c6f1-e52b-4073-b520-e3df84c19ca5','8a265385','host-a','/fixture/shop','/fixture/state/worktrees/cb57c6f1-14f77c4a','b7eb86392e9f7cbb07eb1ff8b0422d2a4eccc667','main','leasehold/cb57c6f1','2907551386d0dff2b2de0125c7967f59eb4ba7b7',1,1,0,0,'removed',NULL,NULL,1798815756.9801433086,'{"stat": {"files": 1, "insertions": 0, "deletions": 0}, "files": [{"path": "broken", "old_path": null, "insertions": 0, "deletions": 0}], "patch": "diff --git a/broken b/broken\nnew file mode 100644\nindex 0000000..e69de29\n", "is_truncated": false}',NULL,NULL,NULL,NULL,NULL,NULL);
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
INSERT INTO leasehold_batches VALUES('b56be567-7ba9-435f-b133-f66bac2768bb','sweep','echo acc 0.{n}','["n"]',1798815756.1373279094,NULL,NULL,NULL,0,0,NULL,0,1798815756.4199159145,'completed','user-a@host-a','',NULL);
INSERT INTO leasehold_batches VALUES('394a9e6d-15c6-457f-8c00-8e080fe413cb','pending','echo acc 0.{n}','["n"]',1798815760.8057973385,'batch:pending:394a9e6d',1,NULL,0,0,NULL,0,NULL,NULL,'user-a@host-a','',NULL);
CREATE TABLE leasehold_batch_tasks (
  batch_id   TEXT NOT NULL,
  number     INTEGER NOT NULL,
  task_id    TEXT NOT NULL,
  status     TEXT NOT NULL,
  parameters JSON NOT NULL, discarded_id TEXT,
  PRIMARY KEY (batch_id, number)
) WITHOUT ROWID;
INSERT INTO leasehold_batch_tasks VALUES('394a9e6d-15c6-457f-8c00-8e080fe413cb',1,'39ec94c7-cea4-4f6a-8f75-3b20d82ec9b3','queued','["1"]',NULL);
INSERT INTO leasehold_batch_tasks VALUES('394a9e6d-15c6-457f-8c00-8e080fe413cb',2,'a4486e50-dfe9-41b2-9319-430484079dba','queued','["2"]',NULL);
INSERT INTO leasehold_batch_tasks VALUES('b56be567-7ba9-435f-b133-f66bac2768bb',1,'23fefc38-dc49-4b92-b42d-f25694e476ea','completed','["1"]',NULL);
INSERT INTO leasehold_batch_tasks VALUES('b56be567-7ba9-435f-b133-f66bac2768bb',2,'f3621b8d-4a05-4af3-8d02-4dfdabd3a191','completed','["2"]',NULL);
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
INSERT INTO leasehold_results VALUES('cb57c6f1-e52b-4073-b520-e3df84c19ca5',NULL,NULL,NULL,1798815760.2088413238);
INSERT INTO leasehold_results VALUES('3a36caf6-9a32-4cc2-ab05-5db7461ed26a',NULL,'merge:main:0e71f65a',NULL,NULL);
INSERT INTO leasehold_results VALUES('24bc675d-f338-45fd-b4d9-9a503a3e8a48','3a36caf6-9a32-4cc2-ab05-5db7461ed26a',NULL,NULL,NULL);
CREATE TABLE leasehold_task_results (
  task_id TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  fields  JSON NOT NULL
);
INSERT INTO leasehold_task_results VALUES('f3621b8d-4a05-4af3-8d02-4dfdabd3a191','{"acc": 0.2}');
INSERT INTO leasehold_task_results VALUES('23fefc38-dc49-4b92-b42d-f25694e476ea','{"acc": 0.1}');
CREATE TABLE leasehold_task_pauses (
  id     TEXT NOT NULL PRIMARY KEY,
  since  REAL NOT NULL,
  source TEXT NOT NULL,
  actor  TEXT NOT NULL,
  reason TEXT
);
INSERT INTO leasehold_task_pauses VALUES('f6ede2c5-294a-4372-b84e-266334649a2a',1798815760.0332591533,'operator','user-a@host-a',NULL);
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
