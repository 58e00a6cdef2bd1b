PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE leasehold_migrations (version TEXT NOT NULL PRIMARY KEY, run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP);
INSERT INTO leasehold_migrations VALUES('20261217000001','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261217000002','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261217000003','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261223000004','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261223000005','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261224000006','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261225000007','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261225000008','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261225000009','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261226000010','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261226000011','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261226000012','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261226000013','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261226000014','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261226000015','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261226000016','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261226000017','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261227000018','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261230000019','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261230000020','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261231000021','2026-12-31 16:42:04');
INSERT INTO leasehold_migrations VALUES('20261231000022','2026-12-31 16:42:04');
CREATE TABLE __diesel_schema_migrations (
       version VARCHAR(50) PRIMARY KEY NOT NULL,
       run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP
);
INSERT INTO __diesel_schema_migrations VALUES('000-leasehold-0.2','2026-12-31 16:42:04');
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
INSERT INTO schedule_runs VALUES('2d7bbf87-e2b0-44e7-af37-2f67728b0fe4',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo hello"]}','completed',0,NULL,0,1798735325.2484459876,1798735325.2926125525,NULL,1798735325.2484459876,1798735325.2926125525,'run.completed.ok','task execution completed','[]',11798735325.248445511,'5257e739:63f42f88',1798735335.2780570983,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('b2116698-c815-40a6-88fb-8df4d7e2e584',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1798735325.3344728946,1798735325.3900768756,NULL,1798735325.3344728946,1798735325.3900768756,'run.completed.ok','task execution completed','[]',11798735325.334472656,'5257e739:63f42f88',1798735335.3710410594,NULL,1,'["limit:account"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('89938113-a81e-4778-90b5-aee7173e9b1d',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1798735325.4030866622,1798735325.4430160522,NULL,1798735325.4030866622,1798735325.4430160522,'run.completed.ok','task execution completed','[]',11798735325.403087616,'5257e739:63f42f88',1798735335.4204320908,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('c5ca5170-8328-49b3-b438-200d370bae68',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "exit 7"]}','failed',7,NULL,0,1798735325.4379267693,1798735325.4897210598,'exit code 7',1798735325.4379267693,1798735325.4897210598,'run.failed.exit_nonzero','exit code 7','[]',11798735325.437927246,'5257e739:63f42f88',1798735335.4573395252,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('80397021-a711-4dc1-896b-241f73b16a38',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1798735325.4972851275,1798735325.5466303825,NULL,1798735325.4972851275,1798735325.5466303825,'run.completed.ok','task execution completed','[]',11798735325.497285843,'5257e739:63f42f88',1798735335.5228314399,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('90e186e0-2c6a-4089-89a6-0c54979d5dcd',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}','failed',-9,NULL,0,1798735325.5491886138,1798735325.6174864768,'exit code -9',1798735325.5491886138,1798735325.6174864768,'run.failed.exit_nonzero','exit code -9','[]',11798735325.549188614,'5257e739:63f42f88',1798735335.5944380759,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('d64a2bf1-a77e-4d9f-a8c4-fac130fb759d',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "false"]}','failed',1,NULL,0,1798735325.6251797675,1798735325.8104946613,'exit code 1',1798735325.6251797675,1798735325.8104946613,'run.failed.exit_nonzero','exit code 1','[]',11798735325.62517929,'5257e739:63f42f88',1798735335.7771701812,NULL,3,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('421bd9c6-3cd4-4e7a-adcc-95f53371b146',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "sleep 60"]}','timed_out',NULL,NULL,0,1798735325.6770384312,1798735325.8287680149,NULL,1798735325.6770384312,1798735325.8287680149,'run.timed_out.deadline','the task took longer than its 0.1 s','[]',11798735325.677038193,'5257e739:63f42f88',1798735335.7070069312,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('6720ff74-a526-44d6-946a-f3de7f77065f',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','failed',0,NULL,0,1798735325.7344331741,1798735325.8526427745,replace('exit code 0, but the contract is not met: the check "false" ended with exit code 1\nexit code 1','\n',char(10)),1798735325.7344331741,1798735325.8526427745,'run.failed.contract_unmet','exit code 0, but the contract is not met: the check "false" ended with exit code 1','[]',11798735325.73443222,'5257e739:63f42f88',1798735335.7772209644,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('5b7ee6a7-0b98-4c46-a6ed-40d9fe3e48f9',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','skipped',NULL,NULL,0,1798735325.8013458251,1798735326.8614747524,NULL,1798735325.8013458251,1798735326.8614747524,'run.skipped.expired','expired before it started','[]',11798735325.801345825,NULL,NULL,NULL,0,'["leasehold", "nobody"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('1bfcebdc-ce17-4e94-88b0-fd6fead46bf2',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','cancelled',NULL,NULL,0,1798735325.8558137417,1798735327.1321895121,NULL,1798735325.8558137417,1798735327.1321895121,'run.cancelled.orchestrator','task application cancelled before lease','[]',11798735325.855813979,NULL,NULL,NULL,0,'["leasehold", "nobody"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('9b188f3d-af0a-40ec-bad6-14ddcdcc6095',NULL,NULL,'{}','workflow','{"steps": [{"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "true"]}}, {"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "false"]}}]}','failed',1,NULL,0,1798735325.9276459217,1798735326.0485904216,'step 2: exit code 1',1798735325.9276459217,1798735326.0485904216,'run.failed.exit_nonzero','step 2: exit code 1','[]',11798735325.927646636,'5257e739:63f42f88',1798735335.9638411998,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('93889e35-9db7-474c-9440-4c97c88d47f4',NULL,NULL,'{}','claude','{"prompt": "hello"}','completed',0,NULL,0,1798735326.078924179,1798735326.249202013,NULL,1798735326.078924179,1798735326.249202013,'run.completed.ok','task execution completed','[]',11798735326.078924178,'5257e739:63f42f88',1798735336.0963709353,NULL,1,'["leasehold:permitted", "limit:claude", "leasehold:agents", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('48f9b1f2-5d94-43d4-8072-20ba9733b45d',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo the >README"]}','completed',0,NULL,0,1798735326.2942249775,1798735327.7249319553,NULL,1798735326.2942249775,1798735327.7249319553,'run.completed.ok','task execution completed','[]',11798735326.294225692,'5257e739:63f42f88',1798735336.3297424316,NULL,1,'["leasehold:permitted", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('97b69f80-a2bb-4a67-9a8f-70d2d42cdc91',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "touch broken; false"]}','failed',1,NULL,0,1798735326.4501588345,1798735327.3641128539,'exit code 1',1798735326.4501588345,1798735327.3641128539,'run.failed.exit_nonzero','exit code 1','[]',11798735326.450159072,'5257e739:63f42f88',1798735336.4971814155,NULL,1,'["leasehold:permitted", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('26df5736-fcc8-42c0-ac8e-2869f113eb1d',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}','completed',0,NULL,0,1798735326.6281044483,1798735326.8989727497,NULL,1798735326.6281044483,1798735326.8989727497,'run.completed.ok','task execution completed','[]',11798735326.628105163,'5257e739:63f42f88',1798735336.7492275238,NULL,1,'["leasehold:permitted", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('9ff04522-e065-4c48-ad23-9f9f7aa12ea5',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}','completed',0,NULL,0,1798735326.6281044483,1798735326.8631124496,NULL,1798735326.6281044483,1798735326.8631124496,'run.completed.ok','task execution completed','[]',11798735326.628105163,'5257e739:63f42f88',1798735336.7492980956,NULL,1,'["leasehold:permitted", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('6e8ef112-0b4f-44e2-b0be-6f1195fcfdc5',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}','failed',-9,'90e186e0-2c6a-4089-89a6-0c54979d5dcd',1,1798735329.6843378543,1798735329.7729163169,'exit code -9',1798735329.6843378543,1798735329.7729163169,'run.failed.exit_nonzero','exit code -9','[]',11798735329.684337616,'5257e739:63f42f88',1798735339.7175338268,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('3b070bbe-1f92-499a-ba91-d0697759f976',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "false"]}','retry_wait',NULL,NULL,0,1798735329.9371306896,NULL,NULL,1798735329.9371306896,1798735330.0413444042,'run.retry_wait.backoff','failure 1 of 2 (exit code 1): next attempt in 6975163.9 s','[]',11798735329.937129974,NULL,NULL,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('6d791e10-edda-4745-a8a7-cc84c37a525b',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$FIXTURE_ENDS\" ] || { echo >started; sleep 60; }"]}','running',NULL,NULL,0,1798735330.2801947594,NULL,NULL,1798735330.2801947594,1798735330.3084681033,'run.started.ok','claimed by host worker 5257e739:63f42f88','[]',11798735330.280195236,'5257e739:63f42f88',1798735340.3084731101,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('eeff5c8e-3b4f-4901-8272-681eae76f49c',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','waiting_dependency',NULL,NULL,0,1798735330.3938503265,NULL,NULL,1798735330.3938503265,1798735330.3938503265,'run.waiting_dependency.not_before','waiting for its start time','[]',11798735330.393850326,NULL,NULL,NULL,0,'["leasehold", "leasehold:paused"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('f6a433cb-c128-4a65-a1f9-49c51fc6845d',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','queued',NULL,NULL,0,1798735330.4494478702,NULL,NULL,1798735330.4494478702,NULL,NULL,NULL,NULL,11798735330.449447631,NULL,NULL,'host-a:gpu-exclusive',0,'["leasehold", "gpu-exclusive"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('73148785-6fb1-43b2-9f19-75fee049544e',NULL,NULL,'{}','agent','{"action_prompt": "tidy up"}','queued',NULL,NULL,0,1798735330.4983110428,NULL,NULL,1798735330.4983110428,NULL,NULL,NULL,NULL,1798735330.4983110428,NULL,NULL,NULL,0,'[]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('dbda77d7-e7df-40e6-81e0-1f62f18a8ad9',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$COLOUR\" = blue ]"]}','queued',NULL,NULL,0,1798735330.5392587185,NULL,NULL,1798735330.5392587185,NULL,NULL,NULL,NULL,11798735330.539258957,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('c401ca4c-5dc0-477b-b12d-9d47a9a0af9c',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','waiting_dependency',NULL,NULL,0,1798735330.5861644744,NULL,NULL,1798735330.5861644744,1798735330.5861644744,'run.waiting_dependency.tasks','waiting for its dependencies','[]',11798735330.586164474,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('79db27ec-dd38-4d87-9d59-ac79902e40c3',NULL,NULL,'{}','leasehold:merge','{"task": "48f9b1f2-5d94-43d4-8072-20ba9733b45d", "name": "typo", "base_branch": "main", "limit": "merge:main:2d4f69e9", "is_revert": false, "is_restored": false, "accepted": "; ", "repairs": 0, "obstacle": ""}','queued',NULL,NULL,0,1798735331.0505254268,NULL,NULL,1798735331.0505254268,NULL,NULL,NULL,NULL,11798735331.050525665,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:merge:main:2d4f69e9", "leasehold:option:merge", "leasehold:env", "leasehold:worktrees"]','local_worktree',NULL,NULL);
INSERT INTO schedule_runs VALUES('8bb97600-5b24-4609-acab-9fd5b0d087d3',NULL,NULL,'{}','claude','{"prompt": "once more"}','queued',NULL,NULL,0,1798735331.2752525805,NULL,NULL,1798735331.2752525805,NULL,NULL,NULL,NULL,11798735331.275253295,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:claude", "leasehold:agents", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('2bea0747-c682-4d19-bbf2-2d95bb399d44',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}','queued',NULL,NULL,0,1798735331.3672938346,NULL,NULL,1798735331.3672938346,NULL,NULL,NULL,NULL,11798735331.367294311,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:batch:pending:6378c615", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('69436d23-5059-4c93-9560-ca5b4b9d34f2',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}','queued',NULL,NULL,0,1798735331.3672938346,NULL,NULL,1798735331.3672938346,NULL,NULL,NULL,NULL,11798735331.367294311,NULL,NULL,NULL,0,'["leasehold:permitted", "limit:batch:pending:6378c615", "leasehold:batches", "leasehold:option:metric", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('eddb1831-69db-4307-9a88-57822c2cfb33',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$SHAPE\" = round ]"]}','queued',NULL,NULL,0,1798735331.5449626445,NULL,NULL,1798735331.5449626445,NULL,NULL,NULL,NULL,11798735331.544961929,NULL,NULL,NULL,0,'["leasehold:permitted", "leasehold:env"]','host',NULL,NULL);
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
INSERT INTO status_transitions VALUES('01a2ccfae69473f09952bc26725a0b48','schedule_run','0f60293c-4f9f-45ad-b13d-a24a167a0546','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735324.8199999331,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae6c5744ea2462d233b842621','schedule_run','0f60293c-4f9f-45ad-b13d-a24a167a0546','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798735324.8695902825,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae85e769d8a2e6ab08af39fb7','schedule_run','2d7bbf87-e2b0-44e7-af37-2f67728b0fe4','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735325.278053522,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae86c769c99a7ec24e44c2876','schedule_run','2d7bbf87-e2b0-44e7-af37-2f67728b0fe4','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798735325.2926125525,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae8bb72edaafd15bc44ecc830','schedule_run','b2116698-c815-40a6-88fb-8df4d7e2e584','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735325.3710319996,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae8ce705f9fb00019aba1a2bc','schedule_run','b2116698-c815-40a6-88fb-8df4d7e2e584','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798735325.3900768756,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae8ec75618108cae38efacaed','schedule_run','89938113-a81e-4778-90b5-aee7173e9b1d','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735325.4204280376,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae903715d8c2eaefb52c7987b','schedule_run','89938113-a81e-4778-90b5-aee7173e9b1d','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798735325.4430160522,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae91171ccbbd64359d91e14ac','schedule_run','c5ca5170-8328-49b3-b438-200d370bae68','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735325.4573349953,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae93171ef8ba5fedda05d356f','schedule_run','c5ca5170-8328-49b3-b438-200d370bae68','running','failed','run.failed.exit_nonzero','exit code 7','[]','system','task_worker',1798735325.4897210598,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae94d7170a582452331ae8673','dispatch','01a2ccfae93171ef8ba5fedda05d356f','pending','delivering','dispatch.delivering.attempt','attempt 1 of 12 by 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735325.5173738003,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae952711fad001a1623f338b7','schedule_run','80397021-a711-4dc1-896b-241f73b16a38','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735325.52282691,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae96a7685bddff6464985d3ef','schedule_run','80397021-a711-4dc1-896b-241f73b16a38','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798735325.5466303825,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae96b7368bd8de1c5df8315ad','dispatch','01a2ccfae93171ef8ba5fedda05d356f','delivering','delivered','dispatch.delivered.transport_ok','the receiver accepted it','[]','system','5257e739:63f42f88',1798735325.5470430851,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae9947339acd8c117fda939fb','dispatch','01a2ccfae96a7685bddff6464985d3ef','pending','delivering','dispatch.delivering.attempt','attempt 1 of 1 by 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735325.5885589122,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae99a755a9ae3a3a5f50c4230','schedule_run','90e186e0-2c6a-4089-89a6-0c54979d5dcd','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735325.5944337844,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae9a172eea53797d755199aa1','dispatch','01a2ccfae96a7685bddff6464985d3ef','delivering','dead_letter','dispatch.dead_letter.max_attempts','exit code 1','[]','system','5257e739:63f42f88',1798735325.6019170283,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae9b17193a2833dab6e77b42b','schedule_run','90e186e0-2c6a-4089-89a6-0c54979d5dcd','running','failed','run.failed.exit_nonzero','exit code -9','[]','system','task_worker',1798735325.6174864768,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae9c970a7818f5d31b2237a0e','schedule_run','d64a2bf1-a77e-4d9f-a8c4-fac130fb759d','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735325.6413385868,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae9e673ddb5e77d7d90b5cd6a','schedule_run','d64a2bf1-a77e-4d9f-a8c4-fac130fb759d','running','retry_wait','run.retry_wait.backoff','failure 1 of 3 (exit code 1): next attempt in 0.0 s','[]','system','task_worker',1798735325.6709885597,'{}');
INSERT INTO status_transitions VALUES('01a2ccfae9fe74cd9e86d61684f541d4','schedule_run','d64a2bf1-a77e-4d9f-a8c4-fac130fb759d','retry_wait','queued','run.queued.retry_due','backoff elapsed','[]','system','task_worker',1798735325.6946690082,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaea0a70229314be4f13f95e5f','schedule_run','d64a2bf1-a77e-4d9f-a8c4-fac130fb759d','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735325.7069616317,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaea0b74b7bd768a328951e7c5','schedule_run','421bd9c6-3cd4-4e7a-adcc-95f53371b146','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735325.7070059776,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaea33761c9d0dea5a7cb6b86a','schedule_run','d64a2bf1-a77e-4d9f-a8c4-fac130fb759d','running','retry_wait','run.retry_wait.backoff','failure 2 of 3 (exit code 1): next attempt in 0.0 s','[]','system','task_worker',1798735325.7474997044,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaea427020a97b229c4689739d','schedule_run','d64a2bf1-a77e-4d9f-a8c4-fac130fb759d','retry_wait','queued','run.queued.retry_due','backoff elapsed','[]','system','task_worker',1798735325.7626495361,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaea5172239d313974993dafc3','schedule_run','d64a2bf1-a77e-4d9f-a8c4-fac130fb759d','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735325.7771666049,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaea5172239d31397566432302','schedule_run','6720ff74-a526-44d6-946a-f3de7f77065f','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735325.7772195338,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaea727633b6cd195563db90aa','schedule_run','d64a2bf1-a77e-4d9f-a8c4-fac130fb759d','running','failed','run.failed.exit_nonzero','exit code 1','[]','system','task_worker',1798735325.8104946613,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaea8477b8b02281378d6a06ac','schedule_run','421bd9c6-3cd4-4e7a-adcc-95f53371b146','running','timed_out','run.timed_out.deadline','the task took longer than its 0.1 s','[]','system','task_worker',1798735325.8287680149,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaea9c766ca4e9d8a4b6a8afcb','schedule_run','6720ff74-a526-44d6-946a-f3de7f77065f','running','failed','run.failed.contract_unmet','exit code 0, but the contract is not met: the check "false" ended with exit code 1','[]','system','task_worker',1798735325.8526427745,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaeb0b731cb88800bfa584898f','schedule_run','9b188f3d-af0a-40ec-bad6-14ddcdcc6095','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735325.9638376235,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaeb60706f8e58a453368cfaa0','schedule_run','9b188f3d-af0a-40ec-bad6-14ddcdcc6095','running','failed','run.failed.exit_nonzero','step 2: exit code 1','[]','system','task_worker',1798735326.0485904216,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaeb907331a7287ccd0f4b8c01','schedule_run','93889e35-9db7-474c-9440-4c97c88d47f4','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735326.0963602066,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaec297322b32c36f7c0e78ef4','schedule_run','93889e35-9db7-474c-9440-4c97c88d47f4','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798735326.249202013,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaec7973a58e690cba3e17a381','schedule_run','48f9b1f2-5d94-43d4-8072-20ba9733b45d','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735326.3297383785,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaed217439be1bd8b2fdf5689e','schedule_run','97b69f80-a2bb-4a67-9a8f-70d2d42cdc91','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735326.4971778392,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaee1d743bac4fff3bae173772','schedule_run','26df5736-fcc8-42c0-ac8e-2869f113eb1d','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735326.7492237091,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaee1d743bac4fff3cca4e8125','schedule_run','9ff04522-e065-4c48-ad23-9f9f7aa12ea5','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735326.7492969036,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaee8f74e69aa251b4269a63a1','schedule_run','9ff04522-e065-4c48-ad23-9f9f7aa12ea5','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798735326.8631124496,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaee8d7473a2fb724ded3e49cb','schedule_run','5b7ee6a7-0b98-4c46-a6ed-40d9fe3e48f9','queued','skipped','run.skipped.expired','expired before it started','[]','system','task_worker',1798735326.8614747524,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaeeb274b3872cb40102a4bbb2','schedule_run','26df5736-fcc8-42c0-ac8e-2869f113eb1d','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798735326.8989727497,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaef9c73ccb0b689e6a0b4d28b','schedule_run','1bfcebdc-ce17-4e94-88b0-fd6fead46bf2','queued','cancelled','run.cancelled.orchestrator','task application cancelled before lease','[]','operator','user-a@host-a',1798735327.1321895121,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaf0847247b2df144ffab7d8db','schedule_run','97b69f80-a2bb-4a67-9a8f-70d2d42cdc91','running','failed','run.failed.exit_nonzero','exit code 1','[]','system','task_worker',1798735327.3641128539,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaf1ec7429aea62220b8f51d8a','schedule_run','48f9b1f2-5d94-43d4-8072-20ba9733b45d','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798735327.7249319553,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaf9b57747a1e57c21580c2837','schedule_run','6e8ef112-0b4f-44e2-b0be-6f1195fcfdc5','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735329.7175195217,'{}');
INSERT INTO status_transitions VALUES('01a2ccfaf9ec750895adc17626d7cf9c','schedule_run','6e8ef112-0b4f-44e2-b0be-6f1195fcfdc5','running','failed','run.failed.exit_nonzero','exit code -9','[]','system','task_worker',1798735329.7729163169,'{}');
INSERT INTO status_transitions VALUES('01a2ccfafac5748e960f44638a693a72','schedule_run','3b070bbe-1f92-499a-ba91-d0697759f976','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735329.989487648,'{}');
INSERT INTO status_transitions VALUES('01a2ccfafaf970a9a404a97644e3f856','schedule_run','3b070bbe-1f92-499a-ba91-d0697759f976','running','retry_wait','run.retry_wait.backoff','failure 1 of 2 (exit code 1): next attempt in 6975163.9 s','[]','system','task_worker',1798735330.0413444042,'{}');
INSERT INTO status_transitions VALUES('01a2ccfafc0475f5a55e9d6c6c7f6dec','schedule_run','6d791e10-edda-4745-a8a7-cc84c37a525b','queued','running','run.started.ok','claimed by host worker 5257e739:63f42f88','[]','system','5257e739:63f42f88',1798735330.3084681033,'{}');
INSERT INTO status_transitions VALUES('01a2ccfafc5a717fbf92283b9233077f','schedule_run','eeff5c8e-3b4f-4901-8272-681eae76f49c','queued','waiting_dependency','run.waiting_dependency.not_before','waiting for its start time','[]','operator','user-a@host-a',1798735330.3938503265,'{}');
INSERT INTO status_transitions VALUES('01a2ccfafd1a706cab560eed8cf68ae2','schedule_run','c401ca4c-5dc0-477b-b12d-9d47a9a0af9c','queued','waiting_dependency','run.waiting_dependency.tasks','waiting for its dependencies','[]','operator','user-a@host-a',1798735330.5861644744,'{}');
CREATE TABLE workers (
  worker_id               TEXT NOT NULL PRIMARY KEY,
  advertised_capabilities JSON NOT NULL DEFAULT '[]',
  execution_targets       JSON NOT NULL DEFAULT '[]',
  last_heartbeat_at       REAL NOT NULL,
  leased_run_id           TEXT REFERENCES schedule_runs(id)
);
INSERT INTO workers VALUES('5257e739:63f42f88','["leasehold", "leasehold:formats", "leasehold:batches", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:metric", "leasehold:option:network", "leasehold:option:no_prepare", "leasehold:option:on_host", "leasehold:option:output_file", "leasehold:option:repair", "leasehold:option:resumes", "leasehold:option:source", "leasehold:on:host-a", "leasehold:permitted", "leasehold:env", "leasehold:agents", "leasehold:worktrees", "leasehold:quotas", "leasehold:studio:5257e739"]','["host"]',1798735324.7478601932,NULL);
CREATE TABLE schema_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO schema_meta VALUES('version','4');
INSERT INTO schema_meta VALUES('lineage','lionagi');
INSERT INTO schema_meta VALUES('created_at','1798735324');
CREATE TABLE leasehold_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO leasehold_meta VALUES('store_id','b84f23db710e78f0df9195874fa80366');
INSERT INTO leasehold_meta VALUES('created_at','1798735324');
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
INSERT INTO leasehold_tasks VALUES('2d7bbf87-e2b0-44e7-af37-2f67728b0fe4','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('b2116698-c815-40a6-88fb-8df4d7e2e584','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'build',1798735325.3344728946,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('89938113-a81e-4778-90b5-aee7173e9b1d','{"env": {"COLOUR": "***89938113-a81e-4778-90b5-aee7173e9b1d:7f56c7f9"}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('c5ca5170-8328-49b3-b438-200d370bae68','{"notify": {"to": "command:tell", "attempts": 12}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('80397021-a711-4dc1-896b-241f73b16a38','{"notify": {"to": "command:false", "attempts": 1}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('90e186e0-2c6a-4089-89a6-0c54979d5dcd','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('d64a2bf1-a77e-4d9f-a8c4-fac130fb759d','{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0}}',NULL,NULL,NULL,NULL,NULL,0,3,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('421bd9c6-3cd4-4e7a-adcc-95f53371b146','{"timeout": 0.1}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('6720ff74-a526-44d6-946a-f3de7f77065f','{"contract": {"check": {"argv": ["false"], "timeout": 60.0}}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('5b7ee6a7-0b98-4c46-a6ed-40d9fe3e48f9','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,1798735326.7653031349,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('1bfcebdc-ce17-4e94-88b0-fd6fead46bf2','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('9b188f3d-af0a-40ec-bad6-14ddcdcc6095','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('93889e35-9db7-474c-9440-4c97c88d47f4','{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit"}, "snapshot": "/fixture/state/environments/0af81b63963bbf12cf79f1f40cfa6d98/01a2ccfaeb65773caffcea723f3ee00c"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('48f9b1f2-5d94-43d4-8072-20ba9733b45d','{"cwd": "/fixture/shop", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "03fcf846fbe2d0d3547a205ca5aadfd694d2e5b5", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/0af81b63963bbf12cf79f1f40cfa6d98/01a2ccfaec3073fc8364cb300a5fedb3"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'typo',1798735326.2942249775,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('97b69f80-a2bb-4a67-9a8f-70d2d42cdc91','{"cwd": "/fixture/shop", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "03fcf846fbe2d0d3547a205ca5aadfd694d2e5b5", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/0af81b63963bbf12cf79f1f40cfa6d98/01a2ccfaecc6736589e4effae7030f01"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,'boot-a:fe00:10012408',1798738926.8691637515,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('26df5736-fcc8-42c0-ac8e-2869f113eb1d','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/0af81b63963bbf12cf79f1f40cfa6d98/01a2ccfaed9b772bb1fec3096f1cbb6f", "batch": "b8884213-4f6c-46a2-8542-fec06ae53f63", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'sweep.1',1798735326.6281044483,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('9ff04522-e065-4c48-ad23-9f9f7aa12ea5','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/0af81b63963bbf12cf79f1f40cfa6d98/01a2ccfaed9b772bb1fec3096f1cbb6f", "batch": "b8884213-4f6c-46a2-8542-fec06ae53f63", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'sweep.2',1798735326.6281044483,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('6e8ef112-0b4f-44e2-b0be-6f1195fcfdc5','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('3b070bbe-1f92-499a-ba91-d0697759f976','{"retry": {"max_failures": 2, "base": 25920000.0, "cap": 25920000.0}}',NULL,NULL,NULL,NULL,NULL,0,1,1805710493.9836068154,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('6d791e10-edda-4745-a8a7-cc84c37a525b','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('eeff5c8e-3b4f-4901-8272-681eae76f49c','{}',NULL,NULL,NULL,NULL,NULL,0,0,2662648930.3707914352,NULL,NULL,NULL,NULL,NULL,2662648930.3707914352,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('f6a433cb-c128-4a65-a1f9-49c51fc6845d','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('73148785-6fb1-43b2-9f19-75fee049544e','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('dbda77d7-e7df-40e6-81e0-1f62f18a8ad9','{"env": {"COLOUR": "***dbda77d7-e7df-40e6-81e0-1f62f18a8ad9:ef058a52"}, "timeout": 3600.0}','{"COLOUR": "blue"}',NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('c401ca4c-5dc0-477b-b12d-9d47a9a0af9c','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('79db27ec-dd38-4d87-9d59-ac79902e40c3','{"cwd": "/fixture/shop", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "03fcf846fbe2d0d3547a205ca5aadfd694d2e5b5", "name": "main", "has_uncommitted": false}}, "snapshot": "/fixture/state/environments/0af81b63963bbf12cf79f1f40cfa6d98/01a2ccfafee470969d731a9a5fd88c1b", "merge": true}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'merge:typo',1798735331.0505254268,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('8bb97600-5b24-4609-acab-9fd5b0d087d3','{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit", "reply_to": "93889e35-9db7-474c-9440-4c97c88d47f4"}, "snapshot": "/fixture/state/environments/0af81b63963bbf12cf79f1f40cfa6d98/01a2ccfaffc374f7bbb96937eb7a5bcc"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'again',1798735331.2752525805,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('2bea0747-c682-4d19-bbf2-2d95bb399d44','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/0af81b63963bbf12cf79f1f40cfa6d98/01a2ccfb002070eda2c7b18bf1cdae65", "batch": "6378c615-84a8-45f4-8266-636bc4b3aa28", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'pending.1',1798735331.3672938346,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('69436d23-5059-4c93-9560-ca5b4b9d34f2','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/0af81b63963bbf12cf79f1f40cfa6d98/01a2ccfb002070eda2c7b18bf1cdae65", "batch": "6378c615-84a8-45f4-8266-636bc4b3aa28", "metric": ["acc=acc (\\S+)"]}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'pending.2',1798735331.3672938346,NULL,NULL,NULL,NULL,'user-a@host-a');
INSERT INTO leasehold_tasks VALUES('eddb1831-69db-4307-9a88-57822c2cfb33','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/0af81b63963bbf12cf79f1f40cfa6d98/01a2ccfb00d47244a212f387d67ce106"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,'user-a@host-a');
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
INSERT INTO leasehold_steps VALUES('6720ff74-a526-44d6-946a-f3de7f77065f',1001,NULL,'check',1,1798735325.8150591849,1798735325.8150591849,1,'the check "false" ended with exit code 1');
INSERT INTO leasehold_steps VALUES('9b188f3d-af0a-40ec-bad6-14ddcdcc6095',1,NULL,'command',1,1798735325.9960577487,1798735326.0080080032,0,NULL);
INSERT INTO leasehold_steps VALUES('9b188f3d-af0a-40ec-bad6-14ddcdcc6095',2,NULL,'command',1,1798735326.0080392361,1798735326.0242397784,1,NULL);
CREATE TABLE leasehold_keys (
  "key"        TEXT NOT NULL PRIMARY KEY,
  payload_hash TEXT NOT NULL,
  task_id      TEXT NOT NULL,
  created_at   REAL NOT NULL
);
INSERT INTO leasehold_keys VALUES('gone:1','1d36b34a046fa389714a23006eb24618998ee91d857642d995a1d771445919ec','0f60293c-4f9f-45ad-b13d-a24a167a0546',1798735324.7483012676);
INSERT INTO leasehold_keys VALUES('nightly:1','522bc436ddaf7d56839b145a7355c5ac8d4b2dbaf69b73211d3579d20b016153','2d7bbf87-e2b0-44e7-af37-2f67728b0fe4',1798735325.2484459876);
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
INSERT INTO leasehold_pauses VALUES('kind','agent',1798735325.0632884502,'operator','user-a@host-a',NULL);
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
INSERT INTO leasehold_workers VALUES('5257e739:63f42f88','["claude", "codex", "command", "gemini", "workflow"]','["claude", "false", "sh", "sleep", "tell", "true"]',10.0,'boot-a:fe00:10012408',NULL,NULL,4,NULL,'host-a','0.7.0',NULL,NULL,NULL,NULL);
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
INSERT INTO dispatch_outbox VALUES('01a2ccfae93171ef8ba5fedda05d356f','leasehold.task_ended','command:tell','{"type": "leasehold.task_ended", "event": "01a2ccfae93171ef8ba5fedda05d356f", "timestamp": "2026-12-31T16:42:05.489Z", "data": {"task_id": "c5ca5170-8328-49b3-b438-200d370bae68", "kind": "command", "status": "failed", "reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "created_at": 1798735325.4379268, "ended_at": 1798735325.489721, "run_id": "c5ca5170-8328-49b3-b438-200d370bae68", "name": null, "needs_attention": true, "branch": null, "diffstat": null}, "title": "Task c5ca5170 failed", "text": "Task c5ca5170 failed after 32 ms: exit code 7."}','leasehold.task_ended:c5ca5170-8328-49b3-b438-200d370bae68','delivered',1,12,11798735340.517374038,0,NULL,NULL,'c5ca5170-8328-49b3-b438-200d370bae68',NULL,1798735325.4897210598,NULL,1798735325.5470430851);
INSERT INTO dispatch_outbox VALUES('01a2ccfae96a7685bddff6464985d3ef','leasehold.task_ended','command:false','{"type": "leasehold.task_ended", "event": "01a2ccfae96a7685bddff6464985d3ef", "timestamp": "2026-12-31T16:42:05.546Z", "data": {"task_id": "80397021-a711-4dc1-896b-241f73b16a38", "kind": "command", "status": "completed", "reason_code": "run.completed.ok", "exit_code": 0, "attempts": 1, "created_at": 1798735325.4972851, "ended_at": 1798735325.5466304, "run_id": "80397021-a711-4dc1-896b-241f73b16a38", "name": null, "needs_attention": false, "branch": null, "diffstat": null}, "title": "Task 80397021 completed", "text": "Task 80397021 completed in 23 ms."}','leasehold.task_ended:80397021-a711-4dc1-896b-241f73b16a38','dead_letter',1,1,11798735340.588558197,0,NULL,NULL,'80397021-a711-4dc1-896b-241f73b16a38','exit code 1',1798735325.5466303825,NULL,1798735325.6019170283);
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
INSERT INTO leasehold_events VALUES(1,0,1798735324.7483012676,'0f60293c-4f9f-45ad-b13d-a24a167a0546','queued',NULL);
INSERT INTO leasehold_events VALUES(2,0,1798735324.8199999331,'0f60293c-4f9f-45ad-b13d-a24a167a0546',NULL,'01a2ccfae69473f09952bc26725a0b48');
INSERT INTO leasehold_events VALUES(3,0,1798735324.8695902825,'0f60293c-4f9f-45ad-b13d-a24a167a0546',NULL,'01a2ccfae6c5744ea2462d233b842621');
INSERT INTO leasehold_events VALUES(4,0,1798735325.2484459876,'2d7bbf87-e2b0-44e7-af37-2f67728b0fe4','queued',NULL);
INSERT INTO leasehold_events VALUES(5,0,1798735325.278053522,'2d7bbf87-e2b0-44e7-af37-2f67728b0fe4',NULL,'01a2ccfae85e769d8a2e6ab08af39fb7');
INSERT INTO leasehold_events VALUES(6,0,1798735325.2926125525,'2d7bbf87-e2b0-44e7-af37-2f67728b0fe4',NULL,'01a2ccfae86c769c99a7ec24e44c2876');
INSERT INTO leasehold_events VALUES(7,0,1798735325.3344728946,'b2116698-c815-40a6-88fb-8df4d7e2e584','queued',NULL);
INSERT INTO leasehold_events VALUES(8,0,1798735325.3710319996,'b2116698-c815-40a6-88fb-8df4d7e2e584',NULL,'01a2ccfae8bb72edaafd15bc44ecc830');
INSERT INTO leasehold_events VALUES(9,0,1798735325.3900768756,'b2116698-c815-40a6-88fb-8df4d7e2e584',NULL,'01a2ccfae8ce705f9fb00019aba1a2bc');
INSERT INTO leasehold_events VALUES(10,0,1798735325.4030866622,'89938113-a81e-4778-90b5-aee7173e9b1d','queued',NULL);
INSERT INTO leasehold_events VALUES(11,0,1798735325.4204280376,'89938113-a81e-4778-90b5-aee7173e9b1d',NULL,'01a2ccfae8ec75618108cae38efacaed');
INSERT INTO leasehold_events VALUES(12,0,1798735325.4379267693,'c5ca5170-8328-49b3-b438-200d370bae68','queued',NULL);
INSERT INTO leasehold_events VALUES(13,0,1798735325.4430160522,'89938113-a81e-4778-90b5-aee7173e9b1d',NULL,'01a2ccfae903715d8c2eaefb52c7987b');
INSERT INTO leasehold_events VALUES(14,0,1798735325.4573349953,'c5ca5170-8328-49b3-b438-200d370bae68',NULL,'01a2ccfae91171ccbbd64359d91e14ac');
INSERT INTO leasehold_events VALUES(15,0,1798735325.4897210598,'c5ca5170-8328-49b3-b438-200d370bae68',NULL,'01a2ccfae93171ef8ba5fedda05d356f');
INSERT INTO leasehold_events VALUES(16,0,1798735325.4972851275,'80397021-a711-4dc1-896b-241f73b16a38','queued',NULL);
INSERT INTO leasehold_events VALUES(17,0,1798735325.52282691,'80397021-a711-4dc1-896b-241f73b16a38',NULL,'01a2ccfae952711fad001a1623f338b7');
INSERT INTO leasehold_events VALUES(18,0,1798735325.5466303825,'80397021-a711-4dc1-896b-241f73b16a38',NULL,'01a2ccfae96a7685bddff6464985d3ef');
INSERT INTO leasehold_events VALUES(19,0,1798735325.5491886138,'90e186e0-2c6a-4089-89a6-0c54979d5dcd','queued',NULL);
INSERT INTO leasehold_events VALUES(20,0,1798735325.5944337844,'90e186e0-2c6a-4089-89a6-0c54979d5dcd',NULL,'01a2ccfae99a755a9ae3a3a5f50c4230');
INSERT INTO leasehold_events VALUES(21,0,1798735325.6174864768,'90e186e0-2c6a-4089-89a6-0c54979d5dcd',NULL,'01a2ccfae9b17193a2833dab6e77b42b');
INSERT INTO leasehold_events VALUES(22,0,1798735325.6251797675,'d64a2bf1-a77e-4d9f-a8c4-fac130fb759d','queued',NULL);
INSERT INTO leasehold_events VALUES(23,0,1798735325.6413385868,'d64a2bf1-a77e-4d9f-a8c4-fac130fb759d',NULL,'01a2ccfae9c970a7818f5d31b2237a0e');
INSERT INTO leasehold_events VALUES(24,0,1798735325.6709885597,'d64a2bf1-a77e-4d9f-a8c4-fac130fb759d',NULL,'01a2ccfae9e673ddb5e77d7d90b5cd6a');
INSERT INTO leasehold_events VALUES(25,0,1798735325.6770384312,'421bd9c6-3cd4-4e7a-adcc-95f53371b146','queued',NULL);
INSERT INTO leasehold_events VALUES(26,0,1798735325.6946690082,'d64a2bf1-a77e-4d9f-a8c4-fac130fb759d',NULL,'01a2ccfae9fe74cd9e86d61684f541d4');
INSERT INTO leasehold_events VALUES(27,0,1798735325.7069616317,'d64a2bf1-a77e-4d9f-a8c4-fac130fb759d',NULL,'01a2ccfaea0a70229314be4f13f95e5f');
INSERT INTO leasehold_events VALUES(28,0,1798735325.7070059776,'421bd9c6-3cd4-4e7a-adcc-95f53371b146',NULL,'01a2ccfaea0b74b7bd768a328951e7c5');
INSERT INTO leasehold_events VALUES(29,0,1798735325.7344331741,'6720ff74-a526-44d6-946a-f3de7f77065f','queued',NULL);
INSERT INTO leasehold_events VALUES(30,0,1798735325.7474997044,'d64a2bf1-a77e-4d9f-a8c4-fac130fb759d',NULL,'01a2ccfaea33761c9d0dea5a7cb6b86a');
INSERT INTO leasehold_events VALUES(31,0,1798735325.7626495361,'d64a2bf1-a77e-4d9f-a8c4-fac130fb759d',NULL,'01a2ccfaea427020a97b229c4689739d');
INSERT INTO leasehold_events VALUES(32,0,1798735325.7771666049,'d64a2bf1-a77e-4d9f-a8c4-fac130fb759d',NULL,'01a2ccfaea5172239d313974993dafc3');
INSERT INTO leasehold_events VALUES(33,0,1798735325.7772195338,'6720ff74-a526-44d6-946a-f3de7f77065f',NULL,'01a2ccfaea5172239d31397566432302');
INSERT INTO leasehold_events VALUES(34,0,1798735325.8013458251,'5b7ee6a7-0b98-4c46-a6ed-40d9fe3e48f9','queued',NULL);
INSERT INTO leasehold_events VALUES(35,0,1798735325.8104946613,'d64a2bf1-a77e-4d9f-a8c4-fac130fb759d',NULL,'01a2ccfaea727633b6cd195563db90aa');
INSERT INTO leasehold_events VALUES(36,0,1798735325.8287680149,'421bd9c6-3cd4-4e7a-adcc-95f53371b146',NULL,'01a2ccfaea8477b8b02281378d6a06ac');
INSERT INTO leasehold_events VALUES(37,0,1798735325.8526427745,'6720ff74-a526-44d6-946a-f3de7f77065f',NULL,'01a2ccfaea9c766ca4e9d8a4b6a8afcb');
INSERT INTO leasehold_events VALUES(38,0,1798735325.8558137417,'1bfcebdc-ce17-4e94-88b0-fd6fead46bf2','queued',NULL);
INSERT INTO leasehold_events VALUES(39,0,1798735325.9276459217,'9b188f3d-af0a-40ec-bad6-14ddcdcc6095','queued',NULL);
INSERT INTO leasehold_events VALUES(40,0,1798735325.9638376235,'9b188f3d-af0a-40ec-bad6-14ddcdcc6095',NULL,'01a2ccfaeb0b731cb88800bfa584898f');
INSERT INTO leasehold_events VALUES(41,0,1798735326.0485904216,'9b188f3d-af0a-40ec-bad6-14ddcdcc6095',NULL,'01a2ccfaeb60706f8e58a453368cfaa0');
INSERT INTO leasehold_events VALUES(42,0,1798735326.078924179,'93889e35-9db7-474c-9440-4c97c88d47f4','queued',NULL);
INSERT INTO leasehold_events VALUES(43,0,1798735326.0963602066,'93889e35-9db7-474c-9440-4c97c88d47f4',NULL,'01a2ccfaeb907331a7287ccd0f4b8c01');
INSERT INTO leasehold_events VALUES(44,0,1798735326.249202013,'93889e35-9db7-474c-9440-4c97c88d47f4',NULL,'01a2ccfaec297322b32c36f7c0e78ef4');
INSERT INTO leasehold_events VALUES(45,0,1798735326.2942249775,'48f9b1f2-5d94-43d4-8072-20ba9733b45d','queued',NULL);
INSERT INTO leasehold_events VALUES(46,0,1798735326.3297383785,'48f9b1f2-5d94-43d4-8072-20ba9733b45d',NULL,'01a2ccfaec7973a58e690cba3e17a381');
INSERT INTO leasehold_events VALUES(47,0,1798735326.4501588345,'97b69f80-a2bb-4a67-9a8f-70d2d42cdc91','queued',NULL);
INSERT INTO leasehold_events VALUES(48,0,1798735326.4971778392,'97b69f80-a2bb-4a67-9a8f-70d2d42cdc91',NULL,'01a2ccfaed217439be1bd8b2fdf5689e');
INSERT INTO leasehold_events VALUES(49,0,1798735326.6281044483,'26df5736-fcc8-42c0-ac8e-2869f113eb1d','queued',NULL);
INSERT INTO leasehold_events VALUES(50,0,1798735326.6281044483,'9ff04522-e065-4c48-ad23-9f9f7aa12ea5','queued',NULL);
INSERT INTO leasehold_events VALUES(51,0,1798735326.7492237091,'26df5736-fcc8-42c0-ac8e-2869f113eb1d',NULL,'01a2ccfaee1d743bac4fff3bae173772');
INSERT INTO leasehold_events VALUES(52,0,1798735326.7492969036,'9ff04522-e065-4c48-ad23-9f9f7aa12ea5',NULL,'01a2ccfaee1d743bac4fff3cca4e8125');
INSERT INTO leasehold_events VALUES(53,0,1798735326.8631124496,'9ff04522-e065-4c48-ad23-9f9f7aa12ea5',NULL,'01a2ccfaee8f74e69aa251b4269a63a1');
INSERT INTO leasehold_events VALUES(54,0,1798735326.8614747524,'5b7ee6a7-0b98-4c46-a6ed-40d9fe3e48f9',NULL,'01a2ccfaee8d7473a2fb724ded3e49cb');
INSERT INTO leasehold_events VALUES(55,0,1798735326.8989727497,'26df5736-fcc8-42c0-ac8e-2869f113eb1d',NULL,'01a2ccfaeeb274b3872cb40102a4bbb2');
INSERT INTO leasehold_events VALUES(56,0,1798735327.1321895121,'1bfcebdc-ce17-4e94-88b0-fd6fead46bf2',NULL,'01a2ccfaef9c73ccb0b689e6a0b4d28b');
INSERT INTO leasehold_events VALUES(57,0,1798735327.3641128539,'97b69f80-a2bb-4a67-9a8f-70d2d42cdc91',NULL,'01a2ccfaf0847247b2df144ffab7d8db');
INSERT INTO leasehold_events VALUES(58,0,1798735327.7249319553,'48f9b1f2-5d94-43d4-8072-20ba9733b45d',NULL,'01a2ccfaf1ec7429aea62220b8f51d8a');
INSERT INTO leasehold_events VALUES(59,0,1798735329.6843378543,'6e8ef112-0b4f-44e2-b0be-6f1195fcfdc5','queued',NULL);
INSERT INTO leasehold_events VALUES(60,0,1798735329.7175195217,'6e8ef112-0b4f-44e2-b0be-6f1195fcfdc5',NULL,'01a2ccfaf9b57747a1e57c21580c2837');
INSERT INTO leasehold_events VALUES(61,0,1798735329.7729163169,'6e8ef112-0b4f-44e2-b0be-6f1195fcfdc5',NULL,'01a2ccfaf9ec750895adc17626d7cf9c');
INSERT INTO leasehold_events VALUES(62,0,1798735329.9371306896,'3b070bbe-1f92-499a-ba91-d0697759f976','queued',NULL);
INSERT INTO leasehold_events VALUES(63,0,1798735329.989487648,'3b070bbe-1f92-499a-ba91-d0697759f976',NULL,'01a2ccfafac5748e960f44638a693a72');
INSERT INTO leasehold_events VALUES(64,0,1798735330.0413444042,'3b070bbe-1f92-499a-ba91-d0697759f976',NULL,'01a2ccfafaf970a9a404a97644e3f856');
INSERT INTO leasehold_events VALUES(65,0,1798735330.2801947594,'6d791e10-edda-4745-a8a7-cc84c37a525b','queued',NULL);
INSERT INTO leasehold_events VALUES(66,0,1798735330.3084681033,'6d791e10-edda-4745-a8a7-cc84c37a525b',NULL,'01a2ccfafc0475f5a55e9d6c6c7f6dec');
INSERT INTO leasehold_events VALUES(67,0,1798735330.3938503265,'eeff5c8e-3b4f-4901-8272-681eae76f49c','queued',NULL);
INSERT INTO leasehold_events VALUES(68,0,1798735330.3938503265,'eeff5c8e-3b4f-4901-8272-681eae76f49c',NULL,'01a2ccfafc5a717fbf92283b9233077f');
INSERT INTO leasehold_events VALUES(69,0,1798735330.4494478702,'f6a433cb-c128-4a65-a1f9-49c51fc6845d','queued',NULL);
INSERT INTO leasehold_events VALUES(70,0,1798735330.4983110428,'73148785-6fb1-43b2-9f19-75fee049544e','queued',NULL);
INSERT INTO leasehold_events VALUES(71,0,1798735330.5392587185,'dbda77d7-e7df-40e6-81e0-1f62f18a8ad9','queued',NULL);
INSERT INTO leasehold_events VALUES(72,0,1798735330.5861644744,'c401ca4c-5dc0-477b-b12d-9d47a9a0af9c','queued',NULL);
INSERT INTO leasehold_events VALUES(73,0,1798735330.5861644744,'c401ca4c-5dc0-477b-b12d-9d47a9a0af9c',NULL,'01a2ccfafd1a706cab560eed8cf68ae2');
INSERT INTO leasehold_events VALUES(74,0,1798735331.0505254268,'79db27ec-dd38-4d87-9d59-ac79902e40c3','queued',NULL);
INSERT INTO leasehold_events VALUES(75,0,1798735331.2752525805,'8bb97600-5b24-4609-acab-9fd5b0d087d3','queued',NULL);
INSERT INTO leasehold_events VALUES(76,0,1798735331.3672938346,'2bea0747-c682-4d19-bbf2-2d95bb399d44','queued',NULL);
INSERT INTO leasehold_events VALUES(77,0,1798735331.3672938346,'69436d23-5059-4c93-9560-ca5b4b9d34f2','queued',NULL);
INSERT INTO leasehold_events VALUES(78,0,1798735331.5449626445,'eddb1831-69db-4307-9a88-57822c2cfb33','queued',NULL);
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
INSERT INTO leasehold_limits VALUES('merge:main:2d4f69e9',1,NULL,NULL);
INSERT INTO leasehold_limits VALUES('batch:pending:6378c615',1,NULL,NULL);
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
INSERT INTO leasehold_dependencies VALUES('c401ca4c-5dc0-477b-b12d-9d47a9a0af9c','dbda77d7-e7df-40e6-81e0-1f62f18a8ad9',1,NULL);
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
INSERT INTO leasehold_schedules VALUES('nightly','0 2 * * *','UTC',3600.0,0.0,'skip','{"spec": {"action_kind": "command", "args": {"action_command": "true"}, "execution_target": "host", "required_capabilities": ["leasehold:permitted", "leasehold:env"], "concurrency_key": null, "library_ref": null, "library_content_hash": null}, "settings": {"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/0af81b63963bbf12cf79f1f40cfa6d98/01a2ccfae7e276f6b23430cdfcde2ef9"}, "name": "nightly", "priority": 0, "submitter": "user-a@host-a"}',NULL,NULL,1798735325.1606848239,1798768800.0,1798735325.2112693786,NULL,NULL,NULL);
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
INSERT INTO leasehold_attempts VALUES('26df5736-fcc8-42c0-ac8e-2869f113eb1d',1,'5257e739:63f42f88',1798735326.8989727497,'task',0,NULL,0,0.0014079999999999999633,0.0,8928,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('2d7bbf87-e2b0-44e7-af37-2f67728b0fe4',1,'5257e739:63f42f88',1798735325.2926125525,'task',0,NULL,0,0.0016509999999999999068,0.0,8640,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('3b070bbe-1f92-499a-ba91-d0697759f976',1,'5257e739:63f42f88',1798735330.0413444042,'task',1,NULL,0,0.0014139999999999998923,0.0,8608,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('421bd9c6-3cd4-4e7a-adcc-95f53371b146',1,'5257e739:63f42f88',1798735325.8287680149,'timeout',NULL,15,0,0.0022880000000000001031,0.0,8640,1,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('48f9b1f2-5d94-43d4-8072-20ba9733b45d',1,'5257e739:63f42f88',1798735327.7249319553,'task',0,NULL,0,0.062670000000000003481,0.021277999999999998304,38052,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('6720ff74-a526-44d6-946a-f3de7f77065f',1,'5257e739:63f42f88',1798735325.8526427745,'task',0,NULL,0,0.0071749999999999999542,0.0047910000000000001196,40628,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('6e8ef112-0b4f-44e2-b0be-6f1195fcfdc5',1,'5257e739:63f42f88',1798735329.7729163169,'task',NULL,9,0,0.0015289999999999999771,0.0,8604,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('80397021-a711-4dc1-896b-241f73b16a38',1,'5257e739:63f42f88',1798735325.5466303825,'task',0,NULL,0,0.001392999999999999924,0.0,8640,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('89938113-a81e-4778-90b5-aee7173e9b1d',1,'5257e739:63f42f88',1798735325.4430160522,'task',0,NULL,0,0.0015260000000000000126,0.0,8640,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('90e186e0-2c6a-4089-89a6-0c54979d5dcd',1,'5257e739:63f42f88',1798735325.6174864768,'task',NULL,9,0,0.0,0.0015579999999999999231,8636,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('93889e35-9db7-474c-9440-4c97c88d47f4',1,'5257e739:63f42f88',1798735326.249202013,'task',0,NULL,0,0.013390000000000000859,0.0012529999999999999905,8932,0,3000,300,0.017999999999999998639);
INSERT INTO leasehold_attempts VALUES('97b69f80-a2bb-4a67-9a8f-70d2d42cdc91',1,'5257e739:63f42f88',1798735327.3641128539,'task',1,NULL,0,0.022619000000000000216,0.015499999999999999888,35740,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('9b188f3d-af0a-40ec-bad6-14ddcdcc6095',1,'5257e739:63f42f88',1798735326.0485904216,'task',1,NULL,0,0.014168999999999999303,0.0054539999999999996468,37996,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('9ff04522-e065-4c48-ad23-9f9f7aa12ea5',1,'5257e739:63f42f88',1798735326.8631124496,'task',0,NULL,0,0.0,0.0015560000000000000913,8924,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('b2116698-c815-40a6-88fb-8df4d7e2e584',1,'5257e739:63f42f88',1798735325.3900768756,'task',0,NULL,0,0.0014450000000000001038,0.0,8640,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('c5ca5170-8328-49b3-b438-200d370bae68',1,'5257e739:63f42f88',1798735325.4897210598,'task',7,NULL,0,0.0,0.0015610000000000001044,8640,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('d64a2bf1-a77e-4d9f-a8c4-fac130fb759d',1,'5257e739:63f42f88',1798735325.6709885597,'task',1,NULL,0,0.0014829999999999999432,0.0,8640,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('d64a2bf1-a77e-4d9f-a8c4-fac130fb759d',2,'5257e739:63f42f88',1798735325.7474997044,'task',1,NULL,0,0.001438000000000000042,0.0,8604,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('d64a2bf1-a77e-4d9f-a8c4-fac130fb759d',3,'5257e739:63f42f88',1798735325.8104946613,'task',1,NULL,0,0.0015039999999999999116,0.0,8608,0,NULL,NULL,NULL);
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
INSERT INTO leasehold_agent_runs VALUES('93889e35-9db7-474c-9440-4c97c88d47f4',1,1798735326.2472174167,'claude','894c178f-0ef8-4ab0-9469-a923df4fdecc',replace('The work is done.\n\n- first finding\n- second finding','\n',char(10)),'[]',NULL,0);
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
INSERT INTO leasehold_conversations VALUES('93889e35-9db7-474c-9440-4c97c88d47f4','894c178f-0ef8-4ab0-9469-a923df4fdecc',NULL,'/fixture',3000,300,0.017999999999999998639);
CREATE TABLE leasehold_replies (
  task_id      TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  conversation TEXT NOT NULL
);
INSERT INTO leasehold_replies VALUES('8bb97600-5b24-4609-acab-9fd5b0d087d3','93889e35-9db7-474c-9440-4c97c88d47f4');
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
INSERT INTO leasehold_worktrees VALUES('48f9b1f2-5d94-43d4-8072-20ba9733b45d',1,'48f9b1f2-5d94-43d4-8072-20ba9733b45d','5257e739','host-a','/fixture/shop','/fixture/state/worktrees/48f9b1f2-688866b6','03fcf846fbe2d0d3547a205ca5aadfd694d2e5b5','main','leasehold/typo','0b82ba4207841b7c78d08a360ec9371d3e02f7ee',1,1,1,1,'removed',NULL,NULL,1798735327.6821446418,'{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "README", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/README b/README\nindex 16984df..41d25f5 100644\n--- a/README\n+++ b/README\n@@ -1 +1 @@\n-teh\n+the\n", "is_truncated": false}',NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_worktrees VALUES('97b69f80-a2bb-4a67-9a8f-70d2d42cdc91',1,'97b69f80-a2bb-4a67-9a8f-70d2d42cdc91','5257e739','host-a','/fixture/shop','/fixture/state/worktrees/97b69f80-ba0bb4cd','03fcf846fbe2d0d3547a205ca5aadfd694d2e5b5','main','leasehold/97b69f80','cd0ccee63b304300f3a9075e0e1e9d868fdab37d',1,1,0,0,'removed',NULL,NULL,1798735327.7236700058,'{"stat": {"files": 1, "insertions": 0, "deletions": 0}, "files": [{"path": "broken", "old_path": null, "insertions": 0, "deletions": 0}], "patch": "diff --git a/broken b/broken\nnew file mode 100644\nindex 0000000..e69de29\n", "is_truncated": false}',NULL,NULL,NULL,NULL,NULL);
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
INSERT INTO leasehold_batches VALUES('b8884213-4f6c-46a2-8542-fec06ae53f63','sweep','echo acc 0.{n}','["n"]',1798735326.6281044483,NULL,NULL,NULL,0,0,NULL,0,1798735326.9335837363,'completed','user-a@host-a');
INSERT INTO leasehold_batches VALUES('6378c615-84a8-45f4-8266-636bc4b3aa28','pending','echo acc 0.{n}','["n"]',1798735331.3672938346,'batch:pending:6378c615',1,NULL,0,0,NULL,0,NULL,NULL,'user-a@host-a');
CREATE TABLE leasehold_batch_tasks (
  batch_id   TEXT NOT NULL,
  number     INTEGER NOT NULL,
  task_id    TEXT NOT NULL,
  status     TEXT NOT NULL,
  parameters JSON NOT NULL,
  PRIMARY KEY (batch_id, number)
) WITHOUT ROWID;
INSERT INTO leasehold_batch_tasks VALUES('6378c615-84a8-45f4-8266-636bc4b3aa28',1,'2bea0747-c682-4d19-bbf2-2d95bb399d44','queued','["1"]');
INSERT INTO leasehold_batch_tasks VALUES('6378c615-84a8-45f4-8266-636bc4b3aa28',2,'69436d23-5059-4c93-9560-ca5b4b9d34f2','queued','["2"]');
INSERT INTO leasehold_batch_tasks VALUES('b8884213-4f6c-46a2-8542-fec06ae53f63',1,'26df5736-fcc8-42c0-ac8e-2869f113eb1d','completed','["1"]');
INSERT INTO leasehold_batch_tasks VALUES('b8884213-4f6c-46a2-8542-fec06ae53f63',2,'9ff04522-e065-4c48-ad23-9f9f7aa12ea5','completed','["2"]');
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
INSERT INTO leasehold_results VALUES('97b69f80-a2bb-4a67-9a8f-70d2d42cdc91',NULL,NULL,NULL,1798735330.8544547557);
INSERT INTO leasehold_results VALUES('79db27ec-dd38-4d87-9d59-ac79902e40c3',NULL,'merge:main:2d4f69e9',NULL,NULL);
INSERT INTO leasehold_results VALUES('48f9b1f2-5d94-43d4-8072-20ba9733b45d','79db27ec-dd38-4d87-9d59-ac79902e40c3',NULL,NULL,NULL);
CREATE TABLE leasehold_task_results (
  task_id TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  fields  JSON NOT NULL
);
INSERT INTO leasehold_task_results VALUES('9ff04522-e065-4c48-ad23-9f9f7aa12ea5','{"acc": 0.2}');
INSERT INTO leasehold_task_results VALUES('26df5736-fcc8-42c0-ac8e-2869f113eb1d','{"acc": 0.1}');
CREATE TABLE leasehold_task_pauses (
  id     TEXT NOT NULL PRIMARY KEY,
  since  REAL NOT NULL,
  source TEXT NOT NULL,
  actor  TEXT NOT NULL,
  reason TEXT
);
INSERT INTO leasehold_task_pauses VALUES('eeff5c8e-3b4f-4901-8272-681eae76f49c',1798735330.6486191749,'operator','user-a@host-a',NULL);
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
