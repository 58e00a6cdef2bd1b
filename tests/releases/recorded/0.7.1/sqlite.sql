PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE leasehold_migrations (version TEXT NOT NULL PRIMARY KEY, run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP);
INSERT INTO leasehold_migrations VALUES('20261217000001','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261217000002','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261217000003','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261223000004','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261223000005','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261224000006','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261225000007','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261225000008','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261225000009','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261226000010','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261226000011','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261226000012','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261226000013','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261226000014','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261226000015','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261226000016','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261226000017','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261227000018','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261230000019','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261230000020','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261231000021','2027-01-01 02:18:18');
INSERT INTO leasehold_migrations VALUES('20261231000022','2027-01-01 02:18:18');
CREATE TABLE __diesel_schema_migrations (
       version VARCHAR(50) PRIMARY KEY NOT NULL,
       run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP
);
INSERT INTO __diesel_schema_migrations VALUES('000-leasehold-0.2','2027-01-01 02:18:18');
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
INSERT INTO schedule_runs VALUES('9a46479a-1d64-4ee2-b7c7-605793475234',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo hello"]}','completed',0,NULL,0,1798769899.205369234,1798769899.2441427708,NULL,1798769899.205369234,1798769899.2441427708,'run.completed.ok','task execution completed','[]',11798769899.205369949,'83254ea1:1e8d0f64',1798769909.2229075432,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('13e2bb2d-707c-49b5-bace-23854f16db8e',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1798769899.2401933669,1798769899.2801234721,NULL,1798769899.2401933669,1798769899.2801234721,'run.completed.ok','task execution completed','[]',11798769899.240192413,'83254ea1:1e8d0f64',1798769909.2624514102,NULL,1,'["limit:account"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('ac6381f5-e5c4-49fd-934e-f2828ddc9ee4',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1798769899.2750585078,1798769899.3122787475,NULL,1798769899.2750585078,1798769899.3122787475,'run.completed.ok','task execution completed','[]',11798769899.275058746,'83254ea1:1e8d0f64',1798769909.2915809154,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('fe94fe62-7f4b-402b-8203-967f562a9d7a',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "exit 7"]}','failed',7,NULL,0,1798769899.3206880092,1798769899.357617855,'exit code 7',1798769899.3206880092,1798769899.357617855,'run.failed.exit_nonzero','exit code 7','[]',11798769899.320688247,'83254ea1:1e8d0f64',1798769909.3315637111,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('2a2ddbfa-b95a-4818-8aa7-e46ef9786ef8',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1798769899.3702344894,1798769899.4051663875,NULL,1798769899.3702344894,1798769899.4051663875,'run.completed.ok','task execution completed','[]',11798769899.370235443,'83254ea1:1e8d0f64',1798769909.3866355419,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('725b920c-c550-4eb5-882e-05cd454e9e2e',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}','failed',-9,NULL,0,1798769899.4163458347,1798769899.4555056095,'exit code -9',1798769899.4163458347,1798769899.4555056095,'run.failed.exit_nonzero','exit code -9','[]',11798769899.416345596,'83254ea1:1e8d0f64',1798769909.4280345439,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('6fcd7879-6299-46a3-8f52-8792bb209160',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "false"]}','failed',1,NULL,0,1798769899.4627776146,1798769899.6324346065,'exit code 1',1798769899.4627776146,1798769899.6324346065,'run.failed.exit_nonzero','exit code 1','[]',11798769899.462778091,'83254ea1:1e8d0f64',1798769909.6085822582,NULL,3,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('0a78622b-5c47-4e78-98a1-87ddfc35c089',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "sleep 60"]}','timed_out',NULL,NULL,0,1798769899.5055127143,1798769899.6664187908,NULL,1798769899.5055127143,1798769899.6664187908,'run.timed_out.deadline','the task took longer than its 0.1 s','[]',11798769899.505512237,'83254ea1:1e8d0f64',1798769909.5308961867,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('748fda36-05e2-4ad4-b313-7e894e792949',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','failed',0,NULL,0,1798769899.5511381626,1798769899.6176981926,replace('exit code 0, but the contract is not met: the check "false" ended with exit code 1\nexit code 1','\n',char(10)),1798769899.5511381626,1798769899.6176981926,'run.failed.contract_unmet','exit code 0, but the contract is not met: the check "false" ended with exit code 1','[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\"false\"", "timeout": 60.0, "end": {"failed": 1}}}}}]',11798769899.551137924,'83254ea1:1e8d0f64',1798769909.5714092254,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('514b9540-f52a-4fcc-8d4d-dc57e7daad7c',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','skipped',NULL,NULL,0,1798769899.6051294803,1798769900.6148767471,NULL,1798769899.6051294803,1798769900.6148767471,'run.skipped.expired','expired before it started','[]',11798769899.605129242,NULL,NULL,NULL,0,'["leasehold", "nobody"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('94a3d627-6ec1-4bc2-84c4-c39278375162',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','cancelled',NULL,NULL,0,1798769899.6528773307,1798769900.4882996082,NULL,1798769899.6528773307,1798769900.4882996082,'run.cancelled.orchestrator','task application cancelled before lease','[]',11798769899.652877807,NULL,NULL,NULL,0,'["leasehold", "nobody"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('16a748d0-b8ba-41d8-ae74-f1503e6f89d1',NULL,NULL,'{}','workflow','{"steps": [{"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "true"]}}, {"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "false"]}}]}','failed',1,NULL,0,1798769899.7070431708,1798769899.789968729,'step 2: exit code 1',1798769899.7070431708,1798769899.789968729,'run.failed.exit_nonzero','step 2: exit code 1','[]',11798769899.707042693,'83254ea1:1e8d0f64',1798769909.7294163703,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('4135ce8f-db82-47c7-bdc6-a7699930948c',NULL,NULL,'{}','claude','{"prompt": "hello"}','completed',0,NULL,0,1798769899.7765715121,1798769899.8774526118,NULL,1798769899.7765715121,1798769899.8774526118,'run.completed.ok','task execution completed','[]',11798769899.776571273,'83254ea1:1e8d0f64',1798769909.8047158718,NULL,1,'["leasehold:permitted", "limit:claude", "leasehold:agents", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('71dd4968-1441-4623-86d4-0a03b7cadcf6',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo the >README"]}','completed',0,NULL,0,1798769899.9385118484,1798769901.0319774151,NULL,1798769899.9385118484,1798769901.0319774151,'run.completed.ok','task execution completed','[]',11798769899.938510894,'83254ea1:1e8d0f64',1798769909.9629633427,NULL,1,'["leasehold:permitted", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('91dd7ead-15b2-459f-9f93-83d617914f94',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "touch broken; false"]}','failed',1,NULL,0,1798769900.0811407565,1798769901.0741772651,'exit code 1',1798769900.0811407565,1798769901.0741772651,'run.failed.exit_nonzero','exit code 1','[]',11798769900.081140518,'83254ea1:1e8d0f64',1798769910.1182806491,NULL,1,'["leasehold:permitted", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('92c2f0d6-bce8-41d8-b3a3-382cbc3eb4d1',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}','completed',0,NULL,0,1798769900.2091910838,1798769900.2953767776,NULL,1798769900.2091910838,1798769900.2953767776,'run.completed.ok','task execution completed','[]',11798769900.209190368,'83254ea1:1e8d0f64',1798769910.2328691481,NULL,1,'["leasehold:permitted", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('bcbfbb92-5e5c-40b3-870b-8c98a101f2bd',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}','completed',0,NULL,0,1798769900.2091910838,1798769900.3002085685,NULL,1798769900.2091910838,1798769900.3002085685,'run.completed.ok','task execution completed','[]',11798769900.209190368,'83254ea1:1e8d0f64',1798769910.2329213619,NULL,1,'["leasehold:permitted", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('63ceb65f-972d-4328-8c1a-c46ac8f1ebc9',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}','failed',-9,'725b920c-c550-4eb5-882e-05cd454e9e2e',1,1798769902.2506148815,1798769902.3105692863,'exit code -9',1798769902.2506148815,1798769902.3105692863,'run.failed.exit_nonzero','exit code -9','[]',11798769902.250614166,'83254ea1:1e8d0f64',1798769912.2740805149,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('43f3d26d-067b-4149-adee-58489c0cb4d0',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "false"]}','retry_wait',NULL,NULL,0,1798769902.5145621299,NULL,NULL,1798769902.5145621299,1798769902.5664076804,'run.retry_wait.backoff','failure 1 of 2 (exit code 1): next attempt in 9697241.0 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]',11798769902.514562607,NULL,NULL,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('5c367d22-896f-4c5a-bc4a-d9e610108730',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$FIXTURE_ENDS\" ] || { echo >started; sleep 60; }"]}','running',NULL,NULL,0,1798769902.752964735,NULL,NULL,1798769902.752964735,1798769902.7675924301,'run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]',11798769902.752964019,'83254ea1:1e8d0f64',1798769912.7675960064,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('9a8b4721-3b22-4f6c-8279-cc8d8a194587',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','waiting_dependency',NULL,NULL,0,1798769902.8556401729,NULL,NULL,1798769902.8556401729,1798769902.8556401729,'run.waiting_dependency.not_before','waiting for its start time','[]',11798769902.855640411,NULL,NULL,NULL,0,'["leasehold", "leasehold:paused"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('bbeea644-32ba-481f-8058-89a1ea06ef67',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','queued',NULL,NULL,0,1798769902.9099180698,NULL,NULL,1798769902.9099180698,NULL,NULL,NULL,NULL,11798769902.909917831,NULL,NULL,'host-a:gpu-exclusive',0,'["leasehold", "gpu-exclusive"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('4fbf6af5-7a7a-4f41-b88d-5123e8f7f943',NULL,NULL,'{}','agent','{"action_prompt": "tidy up"}','queued',NULL,NULL,0,1798769902.9451563358,NULL,NULL,1798769902.9451563358,NULL,NULL,NULL,NULL,1798769902.9451563358,NULL,NULL,NULL,0,'[]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('5763de97-686e-4fda-a09b-03a8f9e8c8cd',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$COLOUR\" = blue ]"]}','queued',NULL,NULL,0,1798769902.9743134975,NULL,NULL,1798769902.9743134975,NULL,NULL,NULL,NULL,11798769902.974313736,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('c50a0a93-d879-4583-9885-44eed8404af0',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','waiting_dependency',NULL,NULL,0,1798769903.011785984,NULL,NULL,1798769903.011785984,1798769903.011785984,'run.waiting_dependency.tasks','waiting for its dependencies','[]',11798769903.011785506,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('3e3844cd-84b1-4a70-ad61-87d219ce6a5f',NULL,NULL,'{}','leasehold:merge','{"task": "71dd4968-1441-4623-86d4-0a03b7cadcf6", "name": "typo", "base_branch": "main", "limit": "merge:main:eb755269", "is_revert": false, "is_restored": false, "accepted": "", "repairs": 0, "obstacle": ""}','queued',NULL,NULL,0,1798769903.3071405887,NULL,NULL,1798769903.3071405887,NULL,NULL,NULL,NULL,11798769903.307140349,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:merge:main:eb755269", "leasehold:option:merge", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('3fbbb989-4359-4ccb-9d68-907457d6af8e',NULL,NULL,'{}','claude','{"prompt": "once more"}','queued',NULL,NULL,0,1798769903.4830822945,NULL,NULL,1798769903.4830822945,NULL,NULL,NULL,NULL,11798769903.483081817,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:claude", "leasehold:agents", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('2308d7c1-f7ff-46a9-ba71-1146678be103',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}','queued',NULL,NULL,0,1798769903.5639531612,NULL,NULL,1798769903.5639531612,NULL,NULL,NULL,NULL,11798769903.563953399,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:batch:pending:36cac2d6", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('5878c0ee-3ef1-4c9b-868b-9d8410fe7f8f',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}','queued',NULL,NULL,0,1798769903.5639531612,NULL,NULL,1798769903.5639531612,NULL,NULL,NULL,NULL,11798769903.563953399,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:batch:pending:36cac2d6", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('5a1e7826-2ba4-47c1-8735-b836c5a8e5a4',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$SHAPE\" = round ]"]}','queued',NULL,NULL,0,1798769903.7592236996,NULL,NULL,1798769903.7592236996,NULL,NULL,NULL,NULL,11798769903.759223937,NULL,NULL,NULL,0,'["leasehold:permitted", "leasehold:env"]','host',NULL,NULL);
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
INSERT INTO status_transitions VALUES('01a2cf0a74a176ba9b795e11c42202fa','schedule_run','32ac4301-de6a-4184-ae7d-a4d79387d951','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769898.6570785045,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a74ba70f8b76769d0eb616979','schedule_run','32ac4301-de6a-4184-ae7d-a4d79387d951','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798769898.6824162006,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a76d67506b93643a750e4a030','schedule_run','9a46479a-1d64-4ee2-b7c7-605793475234','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769899.2229039668,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a76ec709894c5967d0c4aabf0','schedule_run','9a46479a-1d64-4ee2-b7c7-605793475234','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798769899.2441427708,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a76fe759299310b5b613055c6','schedule_run','13e2bb2d-707c-49b5-bace-23854f16db8e','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769899.2624440193,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a77107429bb576fc4b23a444f','schedule_run','13e2bb2d-707c-49b5-bace-23854f16db8e','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798769899.2801234721,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a771b73d6a315cd210faaf176','schedule_run','ac6381f5-e5c4-49fd-934e-f2828ddc9ee4','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769899.2915773392,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a7730707f930b21be2e93fbee','schedule_run','ac6381f5-e5c4-49fd-934e-f2828ddc9ee4','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798769899.3122787475,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a774371aab4e05ec133c651d6','schedule_run','fe94fe62-7f4b-402b-8203-967f562a9d7a','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769899.3315589427,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a775d70c39dc6e912bb1d0075','schedule_run','fe94fe62-7f4b-402b-8203-967f562a9d7a','running','failed','run.failed.exit_nonzero','exit code 7','[]','system','task_worker',1798769899.357617855,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a777a70fa8cc60908fbbb1302','schedule_run','2a2ddbfa-b95a-4818-8aa7-e46ef9786ef8','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769899.3866324424,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a777b776f9c585d4c19f552c6','dispatch','01a2cf0a775d70c39dc6e912bb1d0075','pending','delivering','dispatch.delivering.attempt','attempt 1 of 12 by 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769899.3875911235,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a778d73babf6f75e55e2ab08b','schedule_run','2a2ddbfa-b95a-4818-8aa7-e46ef9786ef8','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798769899.4051663875,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a77a172ee8a753437f6768eb7','dispatch','01a2cf0a775d70c39dc6e912bb1d0075','delivering','delivered','dispatch.delivered.transport_ok','the receiver accepted it','[]','system','83254ea1:1e8d0f64',1798769899.425540924,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a77a473fab1c684748d80b893','schedule_run','725b920c-c550-4eb5-882e-05cd454e9e2e','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769899.4280309676,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a77ad736ea243258df9a2bc67','dispatch','01a2cf0a778d73babf6f75e55e2ab08b','pending','delivering','dispatch.delivering.attempt','attempt 1 of 1 by 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769899.4377729893,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a77be743487a30767bcf0fb44','dispatch','01a2cf0a778d73babf6f75e55e2ab08b','delivering','dead_letter','dispatch.dead_letter.max_attempts','exit code 1','[]','system','83254ea1:1e8d0f64',1798769899.4540865421,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a77bf70d48c804e234b745964','schedule_run','725b920c-c550-4eb5-882e-05cd454e9e2e','running','failed','run.failed.exit_nonzero','exit code -9','[]','system','task_worker',1798769899.4555056095,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a77d777c390ddf2232dddbac1','schedule_run','6fcd7879-6299-46a3-8f52-8792bb209160','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769899.4792850017,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a77eb7351ac707c62634c9892','schedule_run','6fcd7879-6299-46a3-8f52-8792bb209160','running','retry_wait','run.retry_wait.backoff','failure 1 of 3 (exit code 1): next attempt in 0.0 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]','system','task_worker',1798769899.4995949268,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a77f672ea8b429b9e150d8acc','schedule_run','6fcd7879-6299-46a3-8f52-8792bb209160','retry_wait','queued','run.queued.retry_due','backoff elapsed','[]','system','task_worker',1798769899.5102739333,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a780a718a881647fce925f39b','schedule_run','6fcd7879-6299-46a3-8f52-8792bb209160','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769899.5308320522,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a780a718a881647fd02f8110e','schedule_run','0a78622b-5c47-4e78-98a1-87ddfc35c089','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769899.5308935642,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a782671ddb84969303ce8a09b','schedule_run','6fcd7879-6299-46a3-8f52-8792bb209160','running','retry_wait','run.retry_wait.backoff','failure 2 of 3 (exit code 1): next attempt in 0.0 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]','system','task_worker',1798769899.558722496,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a783375b6920b0086c12e72ca','schedule_run','748fda36-05e2-4ad4-b313-7e894e792949','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769899.5714049339,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a784670fe83cf336da7b86d81','schedule_run','6fcd7879-6299-46a3-8f52-8792bb209160','retry_wait','queued','run.queued.retry_due','backoff elapsed','[]','system','task_worker',1798769899.5908339023,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a785872a8b7e2e543467d5afa','schedule_run','6fcd7879-6299-46a3-8f52-8792bb209160','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769899.6085779666,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a786170bcb70a0756bd2a6aa9','schedule_run','748fda36-05e2-4ad4-b313-7e894e792949','running','failed','run.failed.contract_unmet','exit code 0, but the contract is not met: the check "false" ended with exit code 1','[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\"false\"", "timeout": 60.0, "end": {"failed": 1}}}}}]','system','task_worker',1798769899.6176981926,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a78707075887b1fbf67a0bdab','schedule_run','6fcd7879-6299-46a3-8f52-8792bb209160','running','failed','run.failed.exit_nonzero','exit code 1','[]','system','task_worker',1798769899.6324346065,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a7892758c8100f3fe902e434c','schedule_run','0a78622b-5c47-4e78-98a1-87ddfc35c089','running','timed_out','run.timed_out.deadline','the task took longer than its 0.1 s','[]','system','task_worker',1798769899.6664187908,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a78d176b2918e6476cda0256e','schedule_run','16a748d0-b8ba-41d8-ae74-f1503e6f89d1','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769899.7294130324,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a790d73d79a37b3657d0fe462','schedule_run','16a748d0-b8ba-41d8-ae74-f1503e6f89d1','running','failed','run.failed.exit_nonzero','step 2: exit code 1','[]','system','task_worker',1798769899.789968729,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a791c76efb09264ebd188f576','schedule_run','4135ce8f-db82-47c7-bdc6-a7699930948c','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769899.8047063351,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a796572b5ae6063cbac7ad413','schedule_run','4135ce8f-db82-47c7-bdc6-a7699930948c','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798769899.8774526118,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a79ba74fba642f9484180174f','schedule_run','71dd4968-1441-4623-86d4-0a03b7cadcf6','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769899.9629597664,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a7a5671c9810f80dd80561aa7','schedule_run','91dd7ead-15b2-459f-9f93-83d617914f94','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769900.118276596,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a7ac871439b7043028707d963','schedule_run','92c2f0d6-bce8-41d8-b3a3-382cbc3eb4d1','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769900.2328646182,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a7ac871439b704303d4d0a00f','schedule_run','bcbfbb92-5e5c-40b3-870b-8c98a101f2bd','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769900.2329201698,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a7b07740d8c96ab0c90438409','schedule_run','92c2f0d6-bce8-41d8-b3a3-382cbc3eb4d1','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798769900.2953767776,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a7b0c77249c28ac5ea2c5b08d','schedule_run','bcbfbb92-5e5c-40b3-870b-8c98a101f2bd','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798769900.3002085685,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a7bc8724bb709cdefa54dac8e','schedule_run','94a3d627-6ec1-4bc2-84c4-c39278375162','queued','cancelled','run.cancelled.orchestrator','task application cancelled before lease','[]','operator','user-a@host-a',1798769900.4882996082,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a7c46719c97be09ce5ba3f472','schedule_run','514b9540-f52a-4fcc-8d4d-dc57e7daad7c','queued','skipped','run.skipped.expired','expired before it started','[]','system','task_worker',1798769900.6148767471,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a7de7777a80058b637e0d0f20','schedule_run','71dd4968-1441-4623-86d4-0a03b7cadcf6','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798769901.0319774151,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a7e1276fe8f8d78e0fde54548','schedule_run','91dd7ead-15b2-459f-9f93-83d617914f94','running','failed','run.failed.exit_nonzero','exit code 1','[]','system','task_worker',1798769901.0741772651,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a82c270d7a13572111382cb60','schedule_run','63ceb65f-972d-4328-8c1a-c46ac8f1ebc9','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769902.2740755081,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a82e674f8a28303db7e3eed99','schedule_run','63ceb65f-972d-4328-8c1a-c46ac8f1ebc9','running','failed','run.failed.exit_nonzero','exit code -9','[]','system','task_worker',1798769902.3105692863,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a83c773c985ff704fd1658cc3','schedule_run','43f3d26d-067b-4149-adee-58489c0cb4d0','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769902.5354838371,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a83e6743ebd873d885fc674cd','schedule_run','43f3d26d-067b-4149-adee-58489c0cb4d0','running','retry_wait','run.retry_wait.backoff','failure 1 of 2 (exit code 1): next attempt in 9697241.0 s','[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]','system','task_worker',1798769902.5664076804,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a84af71969232f7ff307ec71e','schedule_run','5c367d22-896f-4c5a-bc4a-d9e610108730','queued','running','run.started.ok','claimed by host worker 83254ea1:1e8d0f64','[]','system','83254ea1:1e8d0f64',1798769902.7675924301,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a850771159db5359a33eb2f8c','schedule_run','9a8b4721-3b22-4f6c-8279-cc8d8a194587','queued','waiting_dependency','run.waiting_dependency.not_before','waiting for its start time','[]','operator','user-a@host-a',1798769902.8556401729,'{}');
INSERT INTO status_transitions VALUES('01a2cf0a85a4777ba4e0904f517a1497','schedule_run','c50a0a93-d879-4583-9885-44eed8404af0','queued','waiting_dependency','run.waiting_dependency.tasks','waiting for its dependencies','[]','operator','user-a@host-a',1798769903.011785984,'{}');
CREATE TABLE workers (
  worker_id               TEXT NOT NULL PRIMARY KEY,
  advertised_capabilities JSON NOT NULL DEFAULT '[]',
  execution_targets       JSON NOT NULL DEFAULT '[]',
  last_heartbeat_at       REAL NOT NULL,
  leased_run_id           TEXT REFERENCES schedule_runs(id)
);
INSERT INTO workers VALUES('83254ea1:1e8d0f64','["leasehold", "leasehold:formats", "leasehold:batches", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:metric", "leasehold:option:network", "leasehold:option:no_prepare", "leasehold:option:on_host", "leasehold:option:output_file", "leasehold:option:repair", "leasehold:option:resumes", "leasehold:option:source", "leasehold:option:trust_values", "leasehold:on:host-a", "leasehold:permitted", "leasehold:env", "leasehold:agents", "leasehold:worktrees", "leasehold:quotas", "leasehold:studio:83254ea1"]','["host"]',1798769898.6266520023,NULL);
CREATE TABLE schema_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO schema_meta VALUES('version','4');
INSERT INTO schema_meta VALUES('lineage','lionagi');
INSERT INTO schema_meta VALUES('created_at','1798769898');
CREATE TABLE leasehold_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO leasehold_meta VALUES('store_id','70df5e553e512f9426e24e9a09b6aca4');
INSERT INTO leasehold_meta VALUES('created_at','1798769898');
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
INSERT INTO leasehold_tasks VALUES('9a46479a-1d64-4ee2-b7c7-605793475234','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('13e2bb2d-707c-49b5-bace-23854f16db8e','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'build',1798769899.2401933669,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('ac6381f5-e5c4-49fd-934e-f2828ddc9ee4','{"env": {"COLOUR": "***ac6381f5-e5c4-49fd-934e-f2828ddc9ee4:fe1096f3"}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('fe94fe62-7f4b-402b-8203-967f562a9d7a','{"notify": {"to": "command:tell", "attempts": 12}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('2a2ddbfa-b95a-4818-8aa7-e46ef9786ef8','{"notify": {"to": "command:false", "attempts": 1}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('725b920c-c550-4eb5-882e-05cd454e9e2e','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('6fcd7879-6299-46a3-8f52-8792bb209160','{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0}}',NULL,NULL,NULL,NULL,NULL,0,3,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('0a78622b-5c47-4e78-98a1-87ddfc35c089','{"timeout": 0.1}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('748fda36-05e2-4ad4-b313-7e894e792949','{"contract": {"check": {"argv": ["false"], "timeout": 60.0}}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('514b9540-f52a-4fcc-8d4d-dc57e7daad7c','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,1798769900.5751829148,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('94a3d627-6ec1-4bc2-84c4-c39278375162','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('16a748d0-b8ba-41d8-ae74-f1503e6f89d1','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('4135ce8f-db82-47c7-bdc6-a7699930948c','{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit"}, "snapshot": "/fixture/state/environments/953e716b4cf048dfe5a2408f53dde7a0/01a2cf0a78f674b4825edabed779c65b"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('71dd4968-1441-4623-86d4-0a03b7cadcf6','{"cwd": "/fixture/shop", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "6a428d5347a8e263bcce4208d167b19eec036fda", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/953e716b4cf048dfe5a2408f53dde7a0/01a2cf0a798873cbbba273326fb2d4b1"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'typo',1798769899.9385118484,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('91dd7ead-15b2-459f-9f93-83d617914f94','{"cwd": "/fixture/shop", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "6a428d5347a8e263bcce4208d167b19eec036fda", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/953e716b4cf048dfe5a2408f53dde7a0/01a2cf0a79fd749c873f6933a3b4f745"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,'boot-a:fe00:10011015',1798773500.3846080303,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('92c2f0d6-bce8-41d8-b3a3-382cbc3eb4d1','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/953e716b4cf048dfe5a2408f53dde7a0/01a2cf0a7aae7795b6f040dbb9a6a9fd", "batch": "4a216891-c899-4689-bf02-6801bcec97b5", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'sweep.1',1798769900.2091910838,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('bcbfbb92-5e5c-40b3-870b-8c98a101f2bd','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/953e716b4cf048dfe5a2408f53dde7a0/01a2cf0a7aae7795b6f040dbb9a6a9fd", "batch": "4a216891-c899-4689-bf02-6801bcec97b5", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'sweep.2',1798769900.2091910838,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('63ceb65f-972d-4328-8c1a-c46ac8f1ebc9','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('43f3d26d-067b-4149-adee-58489c0cb4d0','{"retry": {"max_failures": 2, "base": 25920000.0, "cap": 25920000.0}}',NULL,NULL,NULL,NULL,NULL,0,1,1808467143.5671868323,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('5c367d22-896f-4c5a-bc4a-d9e610108730','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('9a8b4721-3b22-4f6c-8279-cc8d8a194587','{}',NULL,NULL,NULL,NULL,NULL,0,0,2662683502.8370375634,NULL,NULL,NULL,NULL,NULL,2662683502.8370375634,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('bbeea644-32ba-481f-8058-89a1ea06ef67','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('4fbf6af5-7a7a-4f41-b88d-5123e8f7f943','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('5763de97-686e-4fda-a09b-03a8f9e8c8cd','{"env": {"COLOUR": "***5763de97-686e-4fda-a09b-03a8f9e8c8cd:8b6c6aa5"}, "timeout": 3600.0}','{"COLOUR": "blue"}',NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('c50a0a93-d879-4583-9885-44eed8404af0','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('3e3844cd-84b1-4a70-ad61-87d219ce6a5f','{"cwd": "/fixture/shop", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "6a428d5347a8e263bcce4208d167b19eec036fda", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/953e716b4cf048dfe5a2408f53dde7a0/01a2cf0a86ca74ecafbf560856dfd015", "merge": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'merge:typo',1798769903.3071405887,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('3fbbb989-4359-4ccb-9d68-907457d6af8e','{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit", "reply_to": "4135ce8f-db82-47c7-bdc6-a7699930948c"}, "snapshot": "/fixture/state/environments/953e716b4cf048dfe5a2408f53dde7a0/01a2cf0a87777576aa07a1c47a68e4d3"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'again',1798769903.4830822945,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('2308d7c1-f7ff-46a9-ba71-1146678be103','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/953e716b4cf048dfe5a2408f53dde7a0/01a2cf0a87ca754dbae896a2917274bb", "batch": "36cac2d6-aaf6-4b06-bd84-5a21de27e607", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'pending.1',1798769903.5639531612,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('5878c0ee-3ef1-4c9b-868b-9d8410fe7f8f','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/953e716b4cf048dfe5a2408f53dde7a0/01a2cf0a87ca754dbae896a2917274bb", "batch": "36cac2d6-aaf6-4b06-bd84-5a21de27e607", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'pending.2',1798769903.5639531612,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('5a1e7826-2ba4-47c1-8735-b836c5a8e5a4','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/953e716b4cf048dfe5a2408f53dde7a0/01a2cf0a888c708289b635434d5510b1"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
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
INSERT INTO leasehold_steps VALUES('748fda36-05e2-4ad4-b313-7e894e792949',1001,NULL,'check',1,1798769899.5981743335,1798769899.5981743335,1,'the check "false" ended with exit code 1');
INSERT INTO leasehold_steps VALUES('16a748d0-b8ba-41d8-ae74-f1503e6f89d1',1,NULL,'command',1,1798769899.7534024715,1798769899.7635905742,0,NULL);
INSERT INTO leasehold_steps VALUES('16a748d0-b8ba-41d8-ae74-f1503e6f89d1',2,NULL,'command',1,1798769899.7636125087,1798769899.7751512527,1,NULL);
CREATE TABLE leasehold_keys (
  "key"        TEXT NOT NULL PRIMARY KEY,
  payload_hash TEXT NOT NULL,
  task_id      TEXT NOT NULL,
  created_at   REAL NOT NULL
);
INSERT INTO leasehold_keys VALUES('gone:1','1d36b34a046fa389714a23006eb24618998ee91d857642d995a1d771445919ec','32ac4301-de6a-4184-ae7d-a4d79387d951',1798769898.518451929);
INSERT INTO leasehold_keys VALUES('nightly:1','522bc436ddaf7d56839b145a7355c5ac8d4b2dbaf69b73211d3579d20b016153','9a46479a-1d64-4ee2-b7c7-605793475234',1798769899.205369234);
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
INSERT INTO leasehold_pauses VALUES('kind','agent',1798769898.9672048091,'operator','user-a@host-a',NULL);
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
INSERT INTO leasehold_workers VALUES('83254ea1:1e8d0f64','["claude", "codex", "command", "gemini", "workflow"]','["claude", "false", "sh", "sleep", "tell", "true"]',10.0,'boot-a:fe00:10011015',NULL,NULL,4,NULL,'host-a','0.7.1',NULL,NULL,NULL,NULL);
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
INSERT INTO dispatch_outbox VALUES('01a2cf0a775d70c39dc6e912bb1d0075','leasehold.task_ended','command:tell','{"type": "leasehold.task_ended", "event": "01a2cf0a775d70c39dc6e912bb1d0075", "timestamp": "2027-01-01T02:18:19.357Z", "data": {"task_id": "fe94fe62-7f4b-402b-8203-967f562a9d7a", "kind": "command", "status": "failed", "reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "created_at": 1798769899.320688, "ended_at": 1798769899.3576179, "run_id": "fe94fe62-7f4b-402b-8203-967f562a9d7a", "name": null, "needs_attention": true, "branch": null, "diffstat": null}, "title": "Task fe94fe62 failed", "text": "Task fe94fe62 failed after 26 ms: exit code 7."}','leasehold.task_ended:fe94fe62-7f4b-402b-8203-967f562a9d7a','delivered',1,12,11798769914.387590407,0,NULL,NULL,'fe94fe62-7f4b-402b-8203-967f562a9d7a',NULL,1798769899.357617855,NULL,1798769899.425540924);
INSERT INTO dispatch_outbox VALUES('01a2cf0a778d73babf6f75e55e2ab08b','leasehold.task_ended','command:false','{"type": "leasehold.task_ended", "event": "01a2cf0a778d73babf6f75e55e2ab08b", "timestamp": "2027-01-01T02:18:19.405Z", "data": {"task_id": "2a2ddbfa-b95a-4818-8aa7-e46ef9786ef8", "kind": "command", "status": "completed", "reason_code": "run.completed.ok", "exit_code": 0, "attempts": 1, "created_at": 1798769899.3702345, "ended_at": 1798769899.4051664, "run_id": "2a2ddbfa-b95a-4818-8aa7-e46ef9786ef8", "name": null, "needs_attention": false, "branch": null, "diffstat": null}, "title": "Task 2a2ddbfa completed", "text": "Task 2a2ddbfa completed in 18 ms."}','leasehold.task_ended:2a2ddbfa-b95a-4818-8aa7-e46ef9786ef8','dead_letter',1,1,11798769914.43777275,0,NULL,NULL,'2a2ddbfa-b95a-4818-8aa7-e46ef9786ef8','exit code 1',1798769899.4051663875,NULL,1798769899.4540865421);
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
INSERT INTO leasehold_events VALUES(1,0,1798769898.518451929,'32ac4301-de6a-4184-ae7d-a4d79387d951','queued',NULL);
INSERT INTO leasehold_events VALUES(2,0,1798769898.6570785045,'32ac4301-de6a-4184-ae7d-a4d79387d951',NULL,'01a2cf0a74a176ba9b795e11c42202fa');
INSERT INTO leasehold_events VALUES(3,0,1798769898.6824162006,'32ac4301-de6a-4184-ae7d-a4d79387d951',NULL,'01a2cf0a74ba70f8b76769d0eb616979');
INSERT INTO leasehold_events VALUES(4,0,1798769899.205369234,'9a46479a-1d64-4ee2-b7c7-605793475234','queued',NULL);
INSERT INTO leasehold_events VALUES(5,0,1798769899.2229039668,'9a46479a-1d64-4ee2-b7c7-605793475234',NULL,'01a2cf0a76d67506b93643a750e4a030');
INSERT INTO leasehold_events VALUES(6,0,1798769899.2401933669,'13e2bb2d-707c-49b5-bace-23854f16db8e','queued',NULL);
INSERT INTO leasehold_events VALUES(7,0,1798769899.2441427708,'9a46479a-1d64-4ee2-b7c7-605793475234',NULL,'01a2cf0a76ec709894c5967d0c4aabf0');
INSERT INTO leasehold_events VALUES(8,0,1798769899.2624440193,'13e2bb2d-707c-49b5-bace-23854f16db8e',NULL,'01a2cf0a76fe759299310b5b613055c6');
INSERT INTO leasehold_events VALUES(9,0,1798769899.2750585078,'ac6381f5-e5c4-49fd-934e-f2828ddc9ee4','queued',NULL);
INSERT INTO leasehold_events VALUES(10,0,1798769899.2801234721,'13e2bb2d-707c-49b5-bace-23854f16db8e',NULL,'01a2cf0a77107429bb576fc4b23a444f');
INSERT INTO leasehold_events VALUES(11,0,1798769899.2915773392,'ac6381f5-e5c4-49fd-934e-f2828ddc9ee4',NULL,'01a2cf0a771b73d6a315cd210faaf176');
INSERT INTO leasehold_events VALUES(12,0,1798769899.3122787475,'ac6381f5-e5c4-49fd-934e-f2828ddc9ee4',NULL,'01a2cf0a7730707f930b21be2e93fbee');
INSERT INTO leasehold_events VALUES(13,0,1798769899.3206880092,'fe94fe62-7f4b-402b-8203-967f562a9d7a','queued',NULL);
INSERT INTO leasehold_events VALUES(14,0,1798769899.3315589427,'fe94fe62-7f4b-402b-8203-967f562a9d7a',NULL,'01a2cf0a774371aab4e05ec133c651d6');
INSERT INTO leasehold_events VALUES(15,0,1798769899.357617855,'fe94fe62-7f4b-402b-8203-967f562a9d7a',NULL,'01a2cf0a775d70c39dc6e912bb1d0075');
INSERT INTO leasehold_events VALUES(16,0,1798769899.3702344894,'2a2ddbfa-b95a-4818-8aa7-e46ef9786ef8','queued',NULL);
INSERT INTO leasehold_events VALUES(17,0,1798769899.3866324424,'2a2ddbfa-b95a-4818-8aa7-e46ef9786ef8',NULL,'01a2cf0a777a70fa8cc60908fbbb1302');
INSERT INTO leasehold_events VALUES(18,0,1798769899.4051663875,'2a2ddbfa-b95a-4818-8aa7-e46ef9786ef8',NULL,'01a2cf0a778d73babf6f75e55e2ab08b');
INSERT INTO leasehold_events VALUES(19,0,1798769899.4163458347,'725b920c-c550-4eb5-882e-05cd454e9e2e','queued',NULL);
INSERT INTO leasehold_events VALUES(20,0,1798769899.4280309676,'725b920c-c550-4eb5-882e-05cd454e9e2e',NULL,'01a2cf0a77a473fab1c684748d80b893');
INSERT INTO leasehold_events VALUES(21,0,1798769899.4555056095,'725b920c-c550-4eb5-882e-05cd454e9e2e',NULL,'01a2cf0a77bf70d48c804e234b745964');
INSERT INTO leasehold_events VALUES(22,0,1798769899.4627776146,'6fcd7879-6299-46a3-8f52-8792bb209160','queued',NULL);
INSERT INTO leasehold_events VALUES(23,0,1798769899.4792850017,'6fcd7879-6299-46a3-8f52-8792bb209160',NULL,'01a2cf0a77d777c390ddf2232dddbac1');
INSERT INTO leasehold_events VALUES(24,0,1798769899.4995949268,'6fcd7879-6299-46a3-8f52-8792bb209160',NULL,'01a2cf0a77eb7351ac707c62634c9892');
INSERT INTO leasehold_events VALUES(25,0,1798769899.5055127143,'0a78622b-5c47-4e78-98a1-87ddfc35c089','queued',NULL);
INSERT INTO leasehold_events VALUES(26,0,1798769899.5102739333,'6fcd7879-6299-46a3-8f52-8792bb209160',NULL,'01a2cf0a77f672ea8b429b9e150d8acc');
INSERT INTO leasehold_events VALUES(27,0,1798769899.5308320522,'6fcd7879-6299-46a3-8f52-8792bb209160',NULL,'01a2cf0a780a718a881647fce925f39b');
INSERT INTO leasehold_events VALUES(28,0,1798769899.5308935642,'0a78622b-5c47-4e78-98a1-87ddfc35c089',NULL,'01a2cf0a780a718a881647fd02f8110e');
INSERT INTO leasehold_events VALUES(29,0,1798769899.5511381626,'748fda36-05e2-4ad4-b313-7e894e792949','queued',NULL);
INSERT INTO leasehold_events VALUES(30,0,1798769899.558722496,'6fcd7879-6299-46a3-8f52-8792bb209160',NULL,'01a2cf0a782671ddb84969303ce8a09b');
INSERT INTO leasehold_events VALUES(31,0,1798769899.5714049339,'748fda36-05e2-4ad4-b313-7e894e792949',NULL,'01a2cf0a783375b6920b0086c12e72ca');
INSERT INTO leasehold_events VALUES(32,0,1798769899.5908339023,'6fcd7879-6299-46a3-8f52-8792bb209160',NULL,'01a2cf0a784670fe83cf336da7b86d81');
INSERT INTO leasehold_events VALUES(33,0,1798769899.6085779666,'6fcd7879-6299-46a3-8f52-8792bb209160',NULL,'01a2cf0a785872a8b7e2e543467d5afa');
INSERT INTO leasehold_events VALUES(34,0,1798769899.6051294803,'514b9540-f52a-4fcc-8d4d-dc57e7daad7c','queued',NULL);
INSERT INTO leasehold_events VALUES(35,0,1798769899.6176981926,'748fda36-05e2-4ad4-b313-7e894e792949',NULL,'01a2cf0a786170bcb70a0756bd2a6aa9');
INSERT INTO leasehold_events VALUES(36,0,1798769899.6324346065,'6fcd7879-6299-46a3-8f52-8792bb209160',NULL,'01a2cf0a78707075887b1fbf67a0bdab');
INSERT INTO leasehold_events VALUES(37,0,1798769899.6528773307,'94a3d627-6ec1-4bc2-84c4-c39278375162','queued',NULL);
INSERT INTO leasehold_events VALUES(38,0,1798769899.6664187908,'0a78622b-5c47-4e78-98a1-87ddfc35c089',NULL,'01a2cf0a7892758c8100f3fe902e434c');
INSERT INTO leasehold_events VALUES(39,0,1798769899.7070431708,'16a748d0-b8ba-41d8-ae74-f1503e6f89d1','queued',NULL);
INSERT INTO leasehold_events VALUES(40,0,1798769899.7294130324,'16a748d0-b8ba-41d8-ae74-f1503e6f89d1',NULL,'01a2cf0a78d176b2918e6476cda0256e');
INSERT INTO leasehold_events VALUES(41,0,1798769899.7765715121,'4135ce8f-db82-47c7-bdc6-a7699930948c','queued',NULL);
INSERT INTO leasehold_events VALUES(42,0,1798769899.789968729,'16a748d0-b8ba-41d8-ae74-f1503e6f89d1',NULL,'01a2cf0a790d73d79a37b3657d0fe462');
INSERT INTO leasehold_events VALUES(43,0,1798769899.8047063351,'4135ce8f-db82-47c7-bdc6-a7699930948c',NULL,'01a2cf0a791c76efb09264ebd188f576');
INSERT INTO leasehold_events VALUES(44,0,1798769899.8774526118,'4135ce8f-db82-47c7-bdc6-a7699930948c',NULL,'01a2cf0a796572b5ae6063cbac7ad413');
INSERT INTO leasehold_events VALUES(45,0,1798769899.9385118484,'71dd4968-1441-4623-86d4-0a03b7cadcf6','queued',NULL);
INSERT INTO leasehold_events VALUES(46,0,1798769899.9629597664,'71dd4968-1441-4623-86d4-0a03b7cadcf6',NULL,'01a2cf0a79ba74fba642f9484180174f');
INSERT INTO leasehold_events VALUES(47,0,1798769900.0811407565,'91dd7ead-15b2-459f-9f93-83d617914f94','queued',NULL);
INSERT INTO leasehold_events VALUES(48,0,1798769900.118276596,'91dd7ead-15b2-459f-9f93-83d617914f94',NULL,'01a2cf0a7a5671c9810f80dd80561aa7');
INSERT INTO leasehold_events VALUES(49,0,1798769900.2091910838,'92c2f0d6-bce8-41d8-b3a3-382cbc3eb4d1','queued',NULL);
INSERT INTO leasehold_events VALUES(50,0,1798769900.2091910838,'bcbfbb92-5e5c-40b3-870b-8c98a101f2bd','queued',NULL);
INSERT INTO leasehold_events VALUES(51,0,1798769900.2328646182,'92c2f0d6-bce8-41d8-b3a3-382cbc3eb4d1',NULL,'01a2cf0a7ac871439b7043028707d963');
INSERT INTO leasehold_events VALUES(52,0,1798769900.2329201698,'bcbfbb92-5e5c-40b3-870b-8c98a101f2bd',NULL,'01a2cf0a7ac871439b704303d4d0a00f');
INSERT INTO leasehold_events VALUES(53,0,1798769900.2953767776,'92c2f0d6-bce8-41d8-b3a3-382cbc3eb4d1',NULL,'01a2cf0a7b07740d8c96ab0c90438409');
INSERT INTO leasehold_events VALUES(54,0,1798769900.3002085685,'bcbfbb92-5e5c-40b3-870b-8c98a101f2bd',NULL,'01a2cf0a7b0c77249c28ac5ea2c5b08d');
INSERT INTO leasehold_events VALUES(55,0,1798769900.4882996082,'94a3d627-6ec1-4bc2-84c4-c39278375162',NULL,'01a2cf0a7bc8724bb709cdefa54dac8e');
INSERT INTO leasehold_events VALUES(56,0,1798769900.6148767471,'514b9540-f52a-4fcc-8d4d-dc57e7daad7c',NULL,'01a2cf0a7c46719c97be09ce5ba3f472');
INSERT INTO leasehold_events VALUES(57,0,1798769901.0319774151,'71dd4968-1441-4623-86d4-0a03b7cadcf6',NULL,'01a2cf0a7de7777a80058b637e0d0f20');
INSERT INTO leasehold_events VALUES(58,0,1798769901.0741772651,'91dd7ead-15b2-459f-9f93-83d617914f94',NULL,'01a2cf0a7e1276fe8f8d78e0fde54548');
INSERT INTO leasehold_events VALUES(59,0,1798769902.2506148815,'63ceb65f-972d-4328-8c1a-c46ac8f1ebc9','queued',NULL);
INSERT INTO leasehold_events VALUES(60,0,1798769902.2740755081,'63ceb65f-972d-4328-8c1a-c46ac8f1ebc9',NULL,'01a2cf0a82c270d7a13572111382cb60');
INSERT INTO leasehold_events VALUES(61,0,1798769902.3105692863,'63ceb65f-972d-4328-8c1a-c46ac8f1ebc9',NULL,'01a2cf0a82e674f8a28303db7e3eed99');
INSERT INTO leasehold_events VALUES(62,0,1798769902.5145621299,'43f3d26d-067b-4149-adee-58489c0cb4d0','queued',NULL);
INSERT INTO leasehold_events VALUES(63,0,1798769902.5354838371,'43f3d26d-067b-4149-adee-58489c0cb4d0',NULL,'01a2cf0a83c773c985ff704fd1658cc3');
INSERT INTO leasehold_events VALUES(64,0,1798769902.5664076804,'43f3d26d-067b-4149-adee-58489c0cb4d0',NULL,'01a2cf0a83e6743ebd873d885fc674cd');
INSERT INTO leasehold_events VALUES(65,0,1798769902.752964735,'5c367d22-896f-4c5a-bc4a-d9e610108730','queued',NULL);
INSERT INTO leasehold_events VALUES(66,0,1798769902.7675924301,'5c367d22-896f-4c5a-bc4a-d9e610108730',NULL,'01a2cf0a84af71969232f7ff307ec71e');
INSERT INTO leasehold_events VALUES(67,0,1798769902.8556401729,'9a8b4721-3b22-4f6c-8279-cc8d8a194587','queued',NULL);
INSERT INTO leasehold_events VALUES(68,0,1798769902.8556401729,'9a8b4721-3b22-4f6c-8279-cc8d8a194587',NULL,'01a2cf0a850771159db5359a33eb2f8c');
INSERT INTO leasehold_events VALUES(69,0,1798769902.9099180698,'bbeea644-32ba-481f-8058-89a1ea06ef67','queued',NULL);
INSERT INTO leasehold_events VALUES(70,0,1798769902.9451563358,'4fbf6af5-7a7a-4f41-b88d-5123e8f7f943','queued',NULL);
INSERT INTO leasehold_events VALUES(71,0,1798769902.9743134975,'5763de97-686e-4fda-a09b-03a8f9e8c8cd','queued',NULL);
INSERT INTO leasehold_events VALUES(72,0,1798769903.011785984,'c50a0a93-d879-4583-9885-44eed8404af0','queued',NULL);
INSERT INTO leasehold_events VALUES(73,0,1798769903.011785984,'c50a0a93-d879-4583-9885-44eed8404af0',NULL,'01a2cf0a85a4777ba4e0904f517a1497');
INSERT INTO leasehold_events VALUES(74,0,1798769903.3071405887,'3e3844cd-84b1-4a70-ad61-87d219ce6a5f','queued',NULL);
INSERT INTO leasehold_events VALUES(75,0,1798769903.4830822945,'3fbbb989-4359-4ccb-9d68-907457d6af8e','queued',NULL);
INSERT INTO leasehold_events VALUES(76,0,1798769903.5639531612,'2308d7c1-f7ff-46a9-ba71-1146678be103','queued',NULL);
INSERT INTO leasehold_events VALUES(77,0,1798769903.5639531612,'5878c0ee-3ef1-4c9b-868b-9d8410fe7f8f','queued',NULL);
INSERT INTO leasehold_events VALUES(78,0,1798769903.7592236996,'5a1e7826-2ba4-47c1-8735-b836c5a8e5a4','queued',NULL);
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
INSERT INTO leasehold_limits VALUES('merge:main:eb755269',1,NULL,NULL);
INSERT INTO leasehold_limits VALUES('batch:pending:36cac2d6',1,NULL,NULL);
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
INSERT INTO leasehold_dependencies VALUES('c50a0a93-d879-4583-9885-44eed8404af0','5763de97-686e-4fda-a09b-03a8f9e8c8cd',1,NULL);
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
INSERT INTO leasehold_schedules VALUES('nightly','0 2 * * *','UTC',3600.0,0.0,'skip','{"spec": {"action_kind": "command", "args": {"action_command": "true"}, "execution_target": "host", "required_capabilities": ["leasehold:permitted", "leasehold:env"], "concurrency_key": null, "library_ref": null, "library_content_hash": null}, "settings": {"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/953e716b4cf048dfe5a2408f53dde7a0/01a2cf0a764d714b834b5fac67437aa8"}, "name": "nightly", "priority": 0, "submitter": "user-a@host-a"}',NULL,NULL,1798769899.0873043537,1798855200.0,1798769899.172360897,NULL,NULL,NULL);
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
INSERT INTO leasehold_attempts VALUES('0a78622b-5c47-4e78-98a1-87ddfc35c089',1,'83254ea1:1e8d0f64',1798769899.6664187908,'timeout',NULL,15,0,0.0025520000000000000149,0.0,8600,1,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('13e2bb2d-707c-49b5-bace-23854f16db8e',1,'83254ea1:1e8d0f64',1798769899.2801234721,'task',0,NULL,0,0.0015009999999999999471,0.0,8616,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('16a748d0-b8ba-41d8-ae74-f1503e6f89d1',1,'83254ea1:1e8d0f64',1798769899.789968729,'task',1,NULL,0,0.011301999999999999546,0.0081770000000000002404,36196,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('2a2ddbfa-b95a-4818-8aa7-e46ef9786ef8',1,'83254ea1:1e8d0f64',1798769899.4051663875,'task',0,NULL,0,0.0017049999999999999183,0.0,8644,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('4135ce8f-db82-47c7-bdc6-a7699930948c',1,'83254ea1:1e8d0f64',1798769899.8774526118,'task',0,NULL,0,0.011818000000000000379,0.0032149999999999999758,8932,0,3000,300,0.017999999999999998639);
INSERT INTO leasehold_attempts VALUES('43f3d26d-067b-4149-adee-58489c0cb4d0',1,'83254ea1:1e8d0f64',1798769902.5664076804,'task',1,NULL,0,0.0016249999999999999254,0.0,8616,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('63ceb65f-972d-4328-8c1a-c46ac8f1ebc9',1,'83254ea1:1e8d0f64',1798769902.3105692863,'task',NULL,9,0,0.0,0.0018300000000000000294,8600,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('6fcd7879-6299-46a3-8f52-8792bb209160',1,'83254ea1:1e8d0f64',1798769899.4995949268,'task',1,NULL,0,0.0015699999999999999979,0.0,8676,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('6fcd7879-6299-46a3-8f52-8792bb209160',2,'83254ea1:1e8d0f64',1798769899.558722496,'task',1,NULL,0,0.0,0.0014950000000000000181,8676,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('6fcd7879-6299-46a3-8f52-8792bb209160',3,'83254ea1:1e8d0f64',1798769899.6324346065,'task',1,NULL,0,0.0014849999999999999918,0.0,8676,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('71dd4968-1441-4623-86d4-0a03b7cadcf6',1,'83254ea1:1e8d0f64',1798769901.0319774151,'task',0,NULL,0,0.044601000000000001755,0.038669000000000001981,35344,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('725b920c-c550-4eb5-882e-05cd454e9e2e',1,'83254ea1:1e8d0f64',1798769899.4555056095,'task',NULL,9,0,0.0014950000000000000181,0.0,8676,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('748fda36-05e2-4ad4-b313-7e894e792949',1,'83254ea1:1e8d0f64',1798769899.6176981926,'task',0,NULL,0,0.0073010000000000001979,0.0044089999999999997248,38752,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('91dd7ead-15b2-459f-9f93-83d617914f94',1,'83254ea1:1e8d0f64',1798769901.0741772651,'task',1,NULL,0,0.022005000000000000254,0.021117000000000000353,33100,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('92c2f0d6-bce8-41d8-b3a3-382cbc3eb4d1',1,'83254ea1:1e8d0f64',1798769900.2953767776,'task',0,NULL,0,0.0013719999999999999557,0.0,8880,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('9a46479a-1d64-4ee2-b7c7-605793475234',1,'83254ea1:1e8d0f64',1798769899.2441427708,'task',0,NULL,0,0.0015209999999999999995,0.0,8600,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('ac6381f5-e5c4-49fd-934e-f2828ddc9ee4',1,'83254ea1:1e8d0f64',1798769899.3122787475,'task',0,NULL,0,0.0015449999999999999324,0.0,8644,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('bcbfbb92-5e5c-40b3-870b-8c98a101f2bd',1,'83254ea1:1e8d0f64',1798769900.3002085685,'task',0,NULL,0,0.001392999999999999924,0.0,8880,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('fe94fe62-7f4b-402b-8203-967f562a9d7a',1,'83254ea1:1e8d0f64',1798769899.357617855,'task',7,NULL,0,0.001546999999999999981,0.0,8620,0,NULL,NULL,NULL);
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
INSERT INTO leasehold_agent_runs VALUES('4135ce8f-db82-47c7-bdc6-a7699930948c',1,1798769899.8761835098,'claude','894c178f-0ef8-4ab0-9469-a923df4fdecc',replace('The work is done.\n\n- first finding\n- second finding','\n',char(10)),'[]',NULL,0);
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
INSERT INTO leasehold_conversations VALUES('4135ce8f-db82-47c7-bdc6-a7699930948c','894c178f-0ef8-4ab0-9469-a923df4fdecc',NULL,'/fixture',3000,300,0.017999999999999998639);
CREATE TABLE leasehold_replies (
  task_id      TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  conversation TEXT NOT NULL
);
INSERT INTO leasehold_replies VALUES('3fbbb989-4359-4ccb-9d68-907457d6af8e','4135ce8f-db82-47c7-bdc6-a7699930948c');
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
, remote TEXT, imported_head TEXT, imported_branch TEXT, imported_host TEXT, imported_to TEXT);
INSERT INTO leasehold_worktrees VALUES('71dd4968-1441-4623-86d4-0a03b7cadcf6',1,'71dd4968-1441-4623-86d4-0a03b7cadcf6','83254ea1','host-a','/fixture/shop','/fixture/state/worktrees/71dd4968-a257fd8d','6a428d5347a8e263bcce4208d167b19eec036fda','main','leasehold/typo','fa11cc2b627717e74a50adfa3c92ded27a6fa262',1,1,1,1,'removed',NULL,NULL,1798769901.0113859176,'{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "README", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/README b/README\nindex 16984df..41d25f5 100644\n--- a/README\n+++ b/README\n@@ -1 +1 @@\n-teh\n+the\n", "is_truncated": false}',NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_worktrees VALUES('91dd7ead-15b2-459f-9f93-83d617914f94',1,'91dd7ead-15b2-459f-9f93-83d617914f94','83254ea1','host-a','/fixture/shop','/fixture/state/worktrees/91dd7ead-d14a616c','6a428d5347a8e263bcce4208d167b19eec036fda','main','leasehold/91dd7ead','5cf6de9d338e5fdf893cbd3cb8b62a25c33a8530',1,1,0,0,'removed',NULL,NULL,1798769901.1264257431,'{"stat": {"files": 1, "insertions": 0, "deletions": 0}, "files": [{"path": "broken", "old_path": null, "insertions": 0, "deletions": 0}], "patch": "diff --git a/broken b/broken\nnew file mode 100644\nindex 0000000..e69de29\n", "is_truncated": false}',NULL,NULL,NULL,NULL,NULL);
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
INSERT INTO leasehold_batches VALUES('4a216891-c899-4689-bf02-6801bcec97b5','sweep','echo acc 0.{n}','["n"]',1798769900.2091910838,NULL,NULL,NULL,0,0,NULL,0,1798769900.3755974769,'completed','user-a@host-a');
INSERT INTO leasehold_batches VALUES('36cac2d6-aaf6-4b06-bd84-5a21de27e607','pending','echo acc 0.{n}','["n"]',1798769903.5639531612,'batch:pending:36cac2d6',1,NULL,0,0,NULL,0,NULL,NULL,'user-a@host-a');
CREATE TABLE leasehold_batch_tasks (
  batch_id   TEXT NOT NULL,
  number     INTEGER NOT NULL,
  task_id    TEXT NOT NULL,
  status     TEXT NOT NULL,
  parameters JSON NOT NULL,
  PRIMARY KEY (batch_id, number)
) WITHOUT ROWID;
INSERT INTO leasehold_batch_tasks VALUES('36cac2d6-aaf6-4b06-bd84-5a21de27e607',1,'2308d7c1-f7ff-46a9-ba71-1146678be103','queued','["1"]');
INSERT INTO leasehold_batch_tasks VALUES('36cac2d6-aaf6-4b06-bd84-5a21de27e607',2,'5878c0ee-3ef1-4c9b-868b-9d8410fe7f8f','queued','["2"]');
INSERT INTO leasehold_batch_tasks VALUES('4a216891-c899-4689-bf02-6801bcec97b5',1,'92c2f0d6-bce8-41d8-b3a3-382cbc3eb4d1','completed','["1"]');
INSERT INTO leasehold_batch_tasks VALUES('4a216891-c899-4689-bf02-6801bcec97b5',2,'bcbfbb92-5e5c-40b3-870b-8c98a101f2bd','completed','["2"]');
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
INSERT INTO leasehold_results VALUES('91dd7ead-15b2-459f-9f93-83d617914f94',NULL,NULL,NULL,1798769903.1462655067);
INSERT INTO leasehold_results VALUES('3e3844cd-84b1-4a70-ad61-87d219ce6a5f',NULL,'merge:main:eb755269',NULL,NULL);
INSERT INTO leasehold_results VALUES('71dd4968-1441-4623-86d4-0a03b7cadcf6','3e3844cd-84b1-4a70-ad61-87d219ce6a5f',NULL,NULL,NULL);
CREATE TABLE leasehold_task_results (
  task_id TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  fields  JSON NOT NULL
);
INSERT INTO leasehold_task_results VALUES('92c2f0d6-bce8-41d8-b3a3-382cbc3eb4d1','{"acc": 0.1}');
INSERT INTO leasehold_task_results VALUES('bcbfbb92-5e5c-40b3-870b-8c98a101f2bd','{"acc": 0.2}');
CREATE TABLE leasehold_task_pauses (
  id     TEXT NOT NULL PRIMARY KEY,
  since  REAL NOT NULL,
  source TEXT NOT NULL,
  actor  TEXT NOT NULL,
  reason TEXT
);
INSERT INTO leasehold_task_pauses VALUES('9a8b4721-3b22-4f6c-8279-cc8d8a194587',1798769903.056480646,'operator','user-a@host-a',NULL);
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
