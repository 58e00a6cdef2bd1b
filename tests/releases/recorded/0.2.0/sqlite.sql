PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE leasehold_migrations (version TEXT NOT NULL PRIMARY KEY, run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP);
INSERT INTO leasehold_migrations VALUES('20261217000001','2026-12-25 08:02:06');
INSERT INTO leasehold_migrations VALUES('20261217000002','2026-12-25 08:02:06');
INSERT INTO leasehold_migrations VALUES('20261217000003','2026-12-25 08:02:06');
INSERT INTO leasehold_migrations VALUES('20261223000004','2026-12-25 08:02:06');
INSERT INTO leasehold_migrations VALUES('20261223000005','2026-12-25 08:02:06');
INSERT INTO leasehold_migrations VALUES('20261224000006','2026-12-25 08:02:06');
INSERT INTO leasehold_migrations VALUES('20261225000007','2026-12-25 08:02:06');
INSERT INTO leasehold_migrations VALUES('20261225000008','2026-12-25 08:02:06');
CREATE TABLE __diesel_schema_migrations (
       version VARCHAR(50) PRIMARY KEY NOT NULL,
       run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP
);
INSERT INTO __diesel_schema_migrations VALUES('000-leasehold-0.2','2026-12-25 08:02:06');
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
INSERT INTO schedule_runs VALUES('3e910468-04d7-4ab2-8a36-a8d6cd641296',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "echo hello"]}','completed',0,NULL,0,1798185726.8626821041,1798185726.8781585692,NULL,1798185726.8626821041,1798185726.8781585692,'run.completed.ok','task execution completed','[]',11798185726.862682342,'74064a89:8131a35e',1798185736.8678743839,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('90ca6d07-605e-4ee4-a399-e4e3a6198170',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1798185726.8794522284,1798185726.8948347568,NULL,1798185726.8794522284,1798185726.8948347568,'run.completed.ok','task execution completed','[]',11798185726.879451751,'74064a89:8131a35e',1798185736.8846399783,NULL,1,'["limit:account"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('8979252e-d2ff-4188-9030-ad46cd51bc42',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1798185726.8992478847,1798185726.9145627021,NULL,1798185726.8992478847,1798185726.9145627021,'run.completed.ok','task execution completed','[]',11798185726.899248123,'74064a89:8131a35e',1798185736.9052991866,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('7864240f-f867-4310-91ed-86df08d533ee',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "exit 7"]}','failed',7,NULL,0,1798185726.9173800945,1798185726.9390649795,'exit code 7',1798185726.9173800945,1798185726.9390649795,'run.failed.exit_nonzero','exit code 7','[]',11798185726.917379379,'74064a89:8131a35e',1798185736.9251096248,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('a5f74631-0f81-444c-9f73-a3f2e1ca4e63',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','completed',0,NULL,0,1798185726.9398963451,1798185726.9570069312,NULL,1798185726.9398963451,1798185726.9570069312,'run.completed.ok','task execution completed','[]',11798185726.939895629,'74064a89:8131a35e',1798185736.9456214904,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('8598c8db-dcb5-48f0-ab59-d24070c73952',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}','failed',-9,NULL,0,1798185726.9685196876,1798185726.9879920482,'exit code -9',1798185726.9685196876,1798185726.9879920482,'run.failed.exit_nonzero','exit code -9','[]',11798185726.96851921,'74064a89:8131a35e',1798185736.9784104823,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('3e7b5088-f07f-4695-a113-e2df4d004834',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "false"]}','failed',1,NULL,0,1798185726.9905858039,1798185727.054753065,'exit code 1',1798185726.9905858039,1798185727.054753065,'run.failed.exit_nonzero','exit code 1','[]',11798185726.990585327,'74064a89:8131a35e',1798185737.0387845039,NULL,3,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('f5e5b14d-1a67-4a5e-a3c1-7aabe213383b',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "sleep 60"]}','timed_out',NULL,NULL,0,1798185727.0121967792,1798185727.1231679916,NULL,1798185727.0121967792,1798185727.1231679916,'run.timed_out.deadline','the task took longer than its 0.1 s','[]',11798185727.012197494,'74064a89:8131a35e',1798185737.0155558586,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('1103db00-40ea-460c-8f0e-fac1bd23568d',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','failed',0,NULL,0,1798185727.0320143699,1798185727.065344572,replace('exit code 0, but the contract is not met: the check "false" ended with exit code 1\nexit code 1','\n',char(10)),1798185727.0320143699,1798185727.065344572,'run.failed.contract_unmet','exit code 0, but the contract is not met: the check "false" ended with exit code 1','[]',11798185727.032014846,'74064a89:8131a35e',1798185737.0388133525,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('fb0b5e57-3229-4588-b348-8322c69bb886',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','skipped',NULL,NULL,0,1798185727.052978754,1798185728.0506880283,NULL,1798185727.052978754,1798185728.0506880283,'run.skipped.expired','nobody had started it by the time it was needed','[]',11798185727.052978515,NULL,NULL,NULL,0,'["leasehold", "nobody"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('d11c84da-6fb7-4e78-879c-89f2238880ef',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','cancelled',NULL,NULL,0,1798185727.0691151618,1798185727.1330411434,NULL,1798185727.0691151618,1798185727.1330411434,'run.cancelled.orchestrator','task application cancelled before lease','[]',11798185727.069114684,NULL,NULL,NULL,0,'["leasehold", "nobody"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('2013f360-13bf-48a7-8666-cf5b9f0da230',NULL,NULL,'{}','workflow','{"steps": [{"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "true"]}}, {"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "false"]}}]}','failed',1,NULL,0,1798185727.0831964016,1798185727.1153473854,'step 2: exit code 1',1798185727.0831964016,1798185727.1153473854,'run.failed.exit_nonzero','step 2: exit code 1','[]',11798185727.083196639,'74064a89:8131a35e',1798185737.0874576568,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('024ef6ca-7336-41e5-8101-e30483a7abc8',NULL,NULL,'{}','claude','{"prompt": "hello"}','completed',0,NULL,0,1798185727.1006553173,1798185727.1368236542,NULL,1798185727.1006553173,1798185727.1368236542,'run.completed.ok','task execution completed','[]',11798185727.100654601,'74064a89:8131a35e',1798185737.1034362316,NULL,1,'["leasehold:permitted", "limit:claude", "leasehold:agents", "leasehold:env"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('202b59f8-241b-421b-88d8-e33d34dabd7e',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}','failed',-9,'8598c8db-dcb5-48f0-ab59-d24070c73952',1,1798185728.2216191292,1798185728.2399001121,'exit code -9',1798185728.2216191292,1798185728.2399001121,'run.failed.exit_nonzero','exit code -9','[]',11798185728.221618652,'74064a89:8131a35e',1798185738.2270290852,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('df493c84-f769-4b32-bf2e-2f7acb2e20ed',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "false"]}','retry_wait',NULL,NULL,0,1798185728.3337800502,NULL,NULL,1798185728.3337800502,1798185728.3473374843,'run.retry_wait.backoff','failure 1 of 2 (exit code 1): next attempt in 22990186.3 s','[]',11798185728.333780288,NULL,NULL,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('227aa8a2-2059-49b5-a587-885b5adb4335',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$FIXTURE_ENDS\" ] || { echo >started; sleep 60; }"]}','running',NULL,NULL,0,1798185728.4420578479,NULL,NULL,1798185728.4420578479,1798185728.4462327957,'run.started.ok','claimed by host worker 74064a89:8131a35e','[]',11798185728.442058563,'74064a89:8131a35e',1798185738.4462349414,NULL,1,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('f01bfb83-8030-4a0d-9502-e56215b7b611',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','waiting_dependency',NULL,NULL,0,1798185728.5205607414,NULL,NULL,1798185728.5205607414,1798185728.5205607414,'run.waiting_dependency.not_before','it waits for its start time','[]',11798185728.520561218,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('bbf28ba4-9daf-4b5d-bc7c-62331d847046',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','queued',NULL,NULL,0,1798185728.5406436919,NULL,NULL,1798185728.5406436919,NULL,NULL,NULL,NULL,11798185728.540643692,NULL,NULL,'host-a:gpu-exclusive',0,'["leasehold", "gpu-exclusive"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('d4e63dfe-92d3-4d2a-ba20-592d2d21d2c0',NULL,NULL,'{}','agent','{"action_prompt": "tidy up"}','queued',NULL,NULL,0,1798185728.5561773777,NULL,NULL,1798185728.5561773777,NULL,NULL,NULL,NULL,1798185728.5561773777,NULL,NULL,NULL,0,'[]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('2c649eaa-7b80-434c-a46c-c8b5f4d784d5',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$COLOUR\" = blue ]"]}','queued',NULL,NULL,0,1798185728.5727591514,NULL,NULL,1798185728.5727591514,NULL,NULL,NULL,NULL,11798185728.572759628,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('b83682c5-381b-437d-bae3-33c6bfc2c38f',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','waiting_dependency',NULL,NULL,0,1798185728.5899169445,NULL,NULL,1798185728.5899169445,1798185728.5899169445,'run.waiting_dependency.tasks','it waits for other tasks','[]',11798185728.589916229,NULL,NULL,NULL,0,'["leasehold"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('c162efb6-d311-4990-9bbf-99cf9db0e524',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$SHAPE\" = round ]"]}','queued',NULL,NULL,0,1798185728.6074848174,NULL,NULL,1798185728.6074848174,NULL,NULL,NULL,NULL,11798185728.607484818,NULL,NULL,NULL,0,'["leasehold:permitted", "leasehold:env"]','host',NULL,NULL);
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
INSERT INTO status_transitions VALUES('01a2ac38b2b4731ea20fbee388af3cfb','schedule_run','c9736bae-6bdb-45e9-874c-dcd6a9a59bda','queued','running','run.started.ok','claimed by host worker 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185726.6443395614,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b2bf70abb06b069f20ce5305','schedule_run','c9736bae-6bdb-45e9-874c-dcd6a9a59bda','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798185726.6554176807,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b393756ebf244267fa17e9ac','schedule_run','3e910468-04d7-4ab2-8a36-a8d6cd641296','queued','running','run.started.ok','claimed by host worker 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185726.8678717613,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b39e7222bbe764b952fbe499','schedule_run','3e910468-04d7-4ab2-8a36-a8d6cd641296','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798185726.8781585692,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b3a47164a9267af712964070','schedule_run','90ca6d07-605e-4ee4-a399-e4e3a6198170','queued','running','run.started.ok','claimed by host worker 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185726.8846335411,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b3ae74368e8e1f8cfb78a076','schedule_run','90ca6d07-605e-4ee4-a399-e4e3a6198170','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798185726.8948347568,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b3b9714d8cddd3d76e268fc6','schedule_run','8979252e-d2ff-4188-9030-ad46cd51bc42','queued','running','run.started.ok','claimed by host worker 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185726.9052970408,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b3c27151a9d30eec6f43c319','schedule_run','8979252e-d2ff-4188-9030-ad46cd51bc42','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798185726.9145627021,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b3cd71949da719b5742e25c2','schedule_run','7864240f-f867-4310-91ed-86df08d533ee','queued','running','run.started.ok','claimed by host worker 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185726.9251074791,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b3db70cdb104c03fda45e72b','schedule_run','7864240f-f867-4310-91ed-86df08d533ee','running','failed','run.failed.exit_nonzero','exit code 7','[]','system','task_worker',1798185726.9390649795,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b3e174939e08247d0727dacf','schedule_run','a5f74631-0f81-444c-9f73-a3f2e1ca4e63','queued','running','run.started.ok','claimed by host worker 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185726.9456188678,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b3ec736aa78b55a18a54ea74','dispatch','01a2ac38b3db70cdb104c03fda45e72b','pending','delivering','dispatch.delivering.attempt','attempt 1 of 12 by 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185726.9561448097,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b3ed76a8a414046c98890cd6','schedule_run','a5f74631-0f81-444c-9f73-a3f2e1ca4e63','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798185726.9570069312,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b3f3767390f6d6d7e5c322ad','dispatch','01a2ac38b3db70cdb104c03fda45e72b','delivering','delivered','dispatch.delivered.transport_ok','the receiver has it','[]','system','74064a89:8131a35e',1798185726.9636390209,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b3fc766ca5e6411a95e7832a','dispatch','01a2ac38b3ed76a8a414046c98890cd6','pending','delivering','dispatch.delivering.attempt','attempt 1 of 1 by 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185726.9723269939,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b4007592becbdc2c867dc47d','dispatch','01a2ac38b3ed76a8a414046c98890cd6','delivering','dead_letter','dispatch.dead_letter.max_attempts','exit code 1','[]','system','74064a89:8131a35e',1798185726.9766952991,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b402778dadec74149497ff68','schedule_run','8598c8db-dcb5-48f0-ab59-d24070c73952','queued','running','run.started.ok','claimed by host worker 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185726.9784083366,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b40b77a1b27078f1ae7570aa','schedule_run','8598c8db-dcb5-48f0-ab59-d24070c73952','running','failed','run.failed.exit_nonzero','exit code -9','[]','system','task_worker',1798185726.9879920482,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b41175bab80976bf5317a078','schedule_run','3e7b5088-f07f-4695-a113-e2df4d004834','queued','running','run.started.ok','claimed by host worker 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185726.9938156605,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b41d752ab85df1c95d409221','schedule_run','3e7b5088-f07f-4695-a113-e2df4d004834','running','retry_wait','run.retry_wait.backoff','failure 1 of 3 (exit code 1): next attempt in 0.0 s','[]','system','task_worker',1798185727.0053927898,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b423735cafc00086f555f4cb','schedule_run','3e7b5088-f07f-4695-a113-e2df4d004834','retry_wait','queued','run.queued.retry_due','its pause is over','[]','system','task_worker',1798185727.0117423534,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b4277229ba9b05ca9bb084fb','schedule_run','3e7b5088-f07f-4695-a113-e2df4d004834','queued','running','run.started.ok','claimed by host worker 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185727.0155186652,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b4277229ba9b05cb557143f4','schedule_run','f5e5b14d-1a67-4a5e-a3c1-7aabe213383b','queued','running','run.started.ok','claimed by host worker 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185727.0155549049,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b434759bb08442263b4cfa2d','schedule_run','3e7b5088-f07f-4695-a113-e2df4d004834','running','retry_wait','run.retry_wait.backoff','failure 2 of 3 (exit code 1): next attempt in 0.0 s','[]','system','task_worker',1798185727.0283977985,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b43b72a792192e292acb4787','schedule_run','3e7b5088-f07f-4695-a113-e2df4d004834','retry_wait','queued','run.queued.retry_due','its pause is over','[]','system','task_worker',1798185727.0354726315,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b43e731199d0a6bb4564c16f','schedule_run','3e7b5088-f07f-4695-a113-e2df4d004834','queued','running','run.started.ok','claimed by host worker 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185727.0387821197,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b43e731199d0a6bc7b966353','schedule_run','1103db00-40ea-460c-8f0e-fac1bd23568d','queued','running','run.started.ok','claimed by host worker 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185727.0388128758,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b44e72dcb8a7dc85eeb33177','schedule_run','3e7b5088-f07f-4695-a113-e2df4d004834','running','failed','run.failed.exit_nonzero','exit code 1','[]','system','task_worker',1798185727.054753065,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b4597301ac744b9aa491c1a8','schedule_run','1103db00-40ea-460c-8f0e-fac1bd23568d','running','failed','run.failed.contract_unmet','exit code 0, but the contract is not met: the check "false" ended with exit code 1','[]','system','task_worker',1798185727.065344572,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b46f76b490f0ec26b7c66b81','schedule_run','2013f360-13bf-48a7-8666-cf5b9f0da230','queued','running','run.started.ok','claimed by host worker 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185727.0874557494,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b47f7572b019fcf4c1b9ffde','schedule_run','024ef6ca-7336-41e5-8101-e30483a7abc8','queued','running','run.started.ok','claimed by host worker 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185727.1034300326,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b48b734cadce7ee16ffb8fda','schedule_run','2013f360-13bf-48a7-8666-cf5b9f0da230','running','failed','run.failed.exit_nonzero','step 2: exit code 1','[]','system','task_worker',1798185727.1153473854,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b493716e833dc87895ecab5d','schedule_run','f5e5b14d-1a67-4a5e-a3c1-7aabe213383b','running','timed_out','run.timed_out.deadline','the task took longer than its 0.1 s','[]','system','task_worker',1798185727.1231679916,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b49d74769298d165884c4535','schedule_run','d11c84da-6fb7-4e78-879c-89f2238880ef','queued','cancelled','run.cancelled.orchestrator','task application cancelled before lease','[]','operator','0',1798185727.1330411434,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b4a0741fbc88445ba31c4335','schedule_run','024ef6ca-7336-41e5-8101-e30483a7abc8','running','completed','run.completed.ok','task execution completed','[]','system','task_worker',1798185727.1368236542,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b8327227a2a9a30ab905fb1c','schedule_run','fb0b5e57-3229-4588-b348-8322c69bb886','queued','skipped','run.skipped.expired','nobody had started it by the time it was needed','[]','system','task_worker',1798185728.0506880283,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b8e374ccad1aca1e60de7888','schedule_run','202b59f8-241b-421b-88d8-e33d34dabd7e','queued','running','run.started.ok','claimed by host worker 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185728.2270267009,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b8ef724c86607b08647293a6','schedule_run','202b59f8-241b-421b-88d8-e33d34dabd7e','running','failed','run.failed.exit_nonzero','exit code -9','[]','system','task_worker',1798185728.2399001121,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b95177aa84eca46376af9c68','schedule_run','df493c84-f769-4b32-bf2e-2f7acb2e20ed','queued','running','run.started.ok','claimed by host worker 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185728.3376822471,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b95b7561856fb223e31045fc','schedule_run','df493c84-f769-4b32-bf2e-2f7acb2e20ed','running','retry_wait','run.retry_wait.backoff','failure 1 of 2 (exit code 1): next attempt in 22990186.3 s','[]','system','task_worker',1798185728.3473374843,'{}');
INSERT INTO status_transitions VALUES('01a2ac38b9be7213b4792615361ccee7','schedule_run','227aa8a2-2059-49b5-a587-885b5adb4335','queued','running','run.started.ok','claimed by host worker 74064a89:8131a35e','[]','system','74064a89:8131a35e',1798185728.4462327957,'{}');
INSERT INTO status_transitions VALUES('01a2ac38ba0870fbb0f0e8de536db41e','schedule_run','f01bfb83-8030-4a0d-9502-e56215b7b611','queued','waiting_dependency','run.waiting_dependency.not_before','it waits for its start time','[]','operator','submit',1798185728.5205607414,'{}');
INSERT INTO status_transitions VALUES('01a2ac38ba4d73d08a77ea5796f4ad66','schedule_run','b83682c5-381b-437d-bae3-33c6bfc2c38f','queued','waiting_dependency','run.waiting_dependency.tasks','it waits for other tasks','[]','operator','submit',1798185728.5899169445,'{}');
CREATE TABLE workers (
  worker_id               TEXT NOT NULL PRIMARY KEY,
  advertised_capabilities JSON NOT NULL DEFAULT '[]',
  execution_targets       JSON NOT NULL DEFAULT '[]',
  last_heartbeat_at       REAL NOT NULL,
  leased_run_id           TEXT REFERENCES schedule_runs(id)
);
INSERT INTO workers VALUES('74064a89:8131a35e','["leasehold", "leasehold:permitted", "leasehold:env", "leasehold:agents"]','["host"]',1798185726.6367621421,NULL);
CREATE TABLE schema_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO schema_meta VALUES('version','4');
INSERT INTO schema_meta VALUES('lineage','lionagi');
INSERT INTO schema_meta VALUES('created_at','1798185726');
CREATE TABLE leasehold_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO leasehold_meta VALUES('store_id','dc4a8b7a967bdc0f03ef1180327bc95f');
INSERT INTO leasehold_meta VALUES('created_at','1798185726');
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
, name TEXT, named_at REAL, home TEXT, home_until REAL);
INSERT INTO leasehold_tasks VALUES('90ca6d07-605e-4ee4-a399-e4e3a6198170','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,'build',1798185726.8794522284,NULL,NULL);
INSERT INTO leasehold_tasks VALUES('8979252e-d2ff-4188-9030-ad46cd51bc42','{"env": {"COLOUR": "***"}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_tasks VALUES('7864240f-f867-4310-91ed-86df08d533ee','{"notify": {"to": "command:tell", "attempts": 12}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_tasks VALUES('a5f74631-0f81-444c-9f73-a3f2e1ca4e63','{"notify": {"to": "command:false", "attempts": 1}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_tasks VALUES('3e7b5088-f07f-4695-a113-e2df4d004834','{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0}}',NULL,NULL,NULL,NULL,NULL,0,3,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_tasks VALUES('f5e5b14d-1a67-4a5e-a3c1-7aabe213383b','{"timeout": 0.1}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_tasks VALUES('1103db00-40ea-460c-8f0e-fac1bd23568d','{"contract": {"check": {"argv": ["false"], "timeout": 60.0}}}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_tasks VALUES('fb0b5e57-3229-4588-b348-8322c69bb886','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_tasks VALUES('024ef6ca-7336-41e5-8101-e30483a7abc8','{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "agent": {"access": "edit"}, "snapshot": "/fixture/state/environments/36aa758889562e45588680afc6801ad2/01a2ac38b47a72fabfef20409ff98186"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_tasks VALUES('df493c84-f769-4b32-bf2e-2f7acb2e20ed','{"retry": {"max_failures": 2, "base": 25920000.0, "cap": 25920000.0}}',NULL,NULL,NULL,NULL,NULL,0,1,1821175914.6002178192,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_tasks VALUES('f01bfb83-8030-4a0d-9502-e56215b7b611','{}',NULL,NULL,NULL,NULL,NULL,0,0,2662099328.5144734382,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_tasks VALUES('2c649eaa-7b80-434c-a46c-c8b5f4d784d5','{"env": {"COLOUR": "***"}, "timeout": 3600.0}','{"COLOUR": "blue"}',NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_tasks VALUES('b83682c5-381b-437d-bae3-33c6bfc2c38f','{}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO leasehold_tasks VALUES('c162efb6-d311-4990-9bbf-99cf9db0e524','{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/36aa758889562e45588680afc6801ad2/01a2ac38ba5e71a58caf0e9e120b770a"}',NULL,NULL,NULL,NULL,NULL,0,0,NULL,NULL,NULL,NULL,NULL,NULL);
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
INSERT INTO leasehold_steps VALUES('1103db00-40ea-460c-8f0e-fac1bd23568d',1001,NULL,'check',1,1798185727.0524659156,1798185727.0524659156,1,'the check "false" ended with exit code 1');
INSERT INTO leasehold_steps VALUES('2013f360-13bf-48a7-8666-cf5b9f0da230',1,NULL,'command',1,1798185727.0974338055,1798185727.1035740375,0,NULL);
INSERT INTO leasehold_steps VALUES('2013f360-13bf-48a7-8666-cf5b9f0da230',2,NULL,'command',1,1798185727.1035883426,1798185727.1083283424,1,NULL);
CREATE TABLE leasehold_keys (
  "key"        TEXT NOT NULL PRIMARY KEY,
  payload_hash TEXT NOT NULL,
  task_id      TEXT NOT NULL,
  created_at   REAL NOT NULL
);
INSERT INTO leasehold_keys VALUES('gone:1','1d36b34a046fa389714a23006eb24618998ee91d857642d995a1d771445919ec','c9736bae-6bdb-45e9-874c-dcd6a9a59bda',1798185726.6380662917);
INSERT INTO leasehold_keys VALUES('nightly:1','522bc436ddaf7d56839b145a7355c5ac8d4b2dbaf69b73211d3579d20b016153','3e910468-04d7-4ab2-8a36-a8d6cd641296',1798185726.8626821041);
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
INSERT INTO leasehold_pauses VALUES('kind','agent',1798185726.7745962143,'operator','0',NULL);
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
, concurrency INTEGER, wanted_concurrency INTEGER, host TEXT, version TEXT, committed_at BIGINT);
INSERT INTO leasehold_workers VALUES('74064a89:8131a35e','["claude", "codex", "command", "gemini", "workflow"]','["claude", "false", "sh", "sleep", "tell", "true"]',10.0,'boot-a:fe00:10166951',NULL,NULL,4,NULL,'host-a','0.2.0 (a5a94a4)',1798185685);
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
INSERT INTO dispatch_outbox VALUES('01a2ac38b3db70cdb104c03fda45e72b','leasehold.task_ended','command:tell','{"type": "leasehold.task_ended", "event": "01a2ac38b3db70cdb104c03fda45e72b", "timestamp": "2026-12-25T08:02:06.939Z", "data": {"task_id": "7864240f-f867-4310-91ed-86df08d533ee", "kind": "command", "status": "failed", "reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "created_at": 1798185726.91738, "ended_at": 1798185726.939065, "run_id": "7864240f-f867-4310-91ed-86df08d533ee"}}','leasehold.task_ended:7864240f-f867-4310-91ed-86df08d533ee','delivered',1,12,11798185741.956144333,0,NULL,NULL,'7864240f-f867-4310-91ed-86df08d533ee',NULL,1798185726.9390649795,NULL,1798185726.9636390209);
INSERT INTO dispatch_outbox VALUES('01a2ac38b3ed76a8a414046c98890cd6','leasehold.task_ended','command:false','{"type": "leasehold.task_ended", "event": "01a2ac38b3ed76a8a414046c98890cd6", "timestamp": "2026-12-25T08:02:06.957Z", "data": {"task_id": "a5f74631-0f81-444c-9f73-a3f2e1ca4e63", "kind": "command", "status": "completed", "reason_code": "run.completed.ok", "exit_code": 0, "attempts": 1, "created_at": 1798185726.9398963, "ended_at": 1798185726.957007, "run_id": "a5f74631-0f81-444c-9f73-a3f2e1ca4e63"}}','leasehold.task_ended:a5f74631-0f81-444c-9f73-a3f2e1ca4e63','dead_letter',1,1,11798185741.972326279,0,NULL,NULL,'a5f74631-0f81-444c-9f73-a3f2e1ca4e63','exit code 1',1798185726.9570069312,NULL,1798185726.9766952991);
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
INSERT INTO leasehold_events VALUES(1,0,1798185726.6380662917,'c9736bae-6bdb-45e9-874c-dcd6a9a59bda','queued',NULL);
INSERT INTO leasehold_events VALUES(2,0,1798185726.6443395614,'c9736bae-6bdb-45e9-874c-dcd6a9a59bda',NULL,'01a2ac38b2b4731ea20fbee388af3cfb');
INSERT INTO leasehold_events VALUES(3,0,1798185726.6554176807,'c9736bae-6bdb-45e9-874c-dcd6a9a59bda',NULL,'01a2ac38b2bf70abb06b069f20ce5305');
INSERT INTO leasehold_events VALUES(4,0,1798185726.8626821041,'3e910468-04d7-4ab2-8a36-a8d6cd641296','queued',NULL);
INSERT INTO leasehold_events VALUES(5,0,1798185726.8678717613,'3e910468-04d7-4ab2-8a36-a8d6cd641296',NULL,'01a2ac38b393756ebf244267fa17e9ac');
INSERT INTO leasehold_events VALUES(6,0,1798185726.8781585692,'3e910468-04d7-4ab2-8a36-a8d6cd641296',NULL,'01a2ac38b39e7222bbe764b952fbe499');
INSERT INTO leasehold_events VALUES(7,0,1798185726.8794522284,'90ca6d07-605e-4ee4-a399-e4e3a6198170','queued',NULL);
INSERT INTO leasehold_events VALUES(8,0,1798185726.8846335411,'90ca6d07-605e-4ee4-a399-e4e3a6198170',NULL,'01a2ac38b3a47164a9267af712964070');
INSERT INTO leasehold_events VALUES(9,0,1798185726.8948347568,'90ca6d07-605e-4ee4-a399-e4e3a6198170',NULL,'01a2ac38b3ae74368e8e1f8cfb78a076');
INSERT INTO leasehold_events VALUES(10,0,1798185726.8992478847,'8979252e-d2ff-4188-9030-ad46cd51bc42','queued',NULL);
INSERT INTO leasehold_events VALUES(11,0,1798185726.9052970408,'8979252e-d2ff-4188-9030-ad46cd51bc42',NULL,'01a2ac38b3b9714d8cddd3d76e268fc6');
INSERT INTO leasehold_events VALUES(12,0,1798185726.9145627021,'8979252e-d2ff-4188-9030-ad46cd51bc42',NULL,'01a2ac38b3c27151a9d30eec6f43c319');
INSERT INTO leasehold_events VALUES(13,0,1798185726.9173800945,'7864240f-f867-4310-91ed-86df08d533ee','queued',NULL);
INSERT INTO leasehold_events VALUES(14,0,1798185726.9251074791,'7864240f-f867-4310-91ed-86df08d533ee',NULL,'01a2ac38b3cd71949da719b5742e25c2');
INSERT INTO leasehold_events VALUES(15,0,1798185726.9390649795,'7864240f-f867-4310-91ed-86df08d533ee',NULL,'01a2ac38b3db70cdb104c03fda45e72b');
INSERT INTO leasehold_events VALUES(16,0,1798185726.9398963451,'a5f74631-0f81-444c-9f73-a3f2e1ca4e63','queued',NULL);
INSERT INTO leasehold_events VALUES(17,0,1798185726.9456188678,'a5f74631-0f81-444c-9f73-a3f2e1ca4e63',NULL,'01a2ac38b3e174939e08247d0727dacf');
INSERT INTO leasehold_events VALUES(18,0,1798185726.9570069312,'a5f74631-0f81-444c-9f73-a3f2e1ca4e63',NULL,'01a2ac38b3ed76a8a414046c98890cd6');
INSERT INTO leasehold_events VALUES(19,0,1798185726.9685196876,'8598c8db-dcb5-48f0-ab59-d24070c73952','queued',NULL);
INSERT INTO leasehold_events VALUES(20,0,1798185726.9784083366,'8598c8db-dcb5-48f0-ab59-d24070c73952',NULL,'01a2ac38b402778dadec74149497ff68');
INSERT INTO leasehold_events VALUES(21,0,1798185726.9879920482,'8598c8db-dcb5-48f0-ab59-d24070c73952',NULL,'01a2ac38b40b77a1b27078f1ae7570aa');
INSERT INTO leasehold_events VALUES(22,0,1798185726.9905858039,'3e7b5088-f07f-4695-a113-e2df4d004834','queued',NULL);
INSERT INTO leasehold_events VALUES(23,0,1798185726.9938156605,'3e7b5088-f07f-4695-a113-e2df4d004834',NULL,'01a2ac38b41175bab80976bf5317a078');
INSERT INTO leasehold_events VALUES(24,0,1798185727.0053927898,'3e7b5088-f07f-4695-a113-e2df4d004834',NULL,'01a2ac38b41d752ab85df1c95d409221');
INSERT INTO leasehold_events VALUES(25,0,1798185727.0117423534,'3e7b5088-f07f-4695-a113-e2df4d004834',NULL,'01a2ac38b423735cafc00086f555f4cb');
INSERT INTO leasehold_events VALUES(26,0,1798185727.0121967792,'f5e5b14d-1a67-4a5e-a3c1-7aabe213383b','queued',NULL);
INSERT INTO leasehold_events VALUES(27,0,1798185727.0155186652,'3e7b5088-f07f-4695-a113-e2df4d004834',NULL,'01a2ac38b4277229ba9b05ca9bb084fb');
INSERT INTO leasehold_events VALUES(28,0,1798185727.0155549049,'f5e5b14d-1a67-4a5e-a3c1-7aabe213383b',NULL,'01a2ac38b4277229ba9b05cb557143f4');
INSERT INTO leasehold_events VALUES(29,0,1798185727.0283977985,'3e7b5088-f07f-4695-a113-e2df4d004834',NULL,'01a2ac38b434759bb08442263b4cfa2d');
INSERT INTO leasehold_events VALUES(30,0,1798185727.0320143699,'1103db00-40ea-460c-8f0e-fac1bd23568d','queued',NULL);
INSERT INTO leasehold_events VALUES(31,0,1798185727.0354726315,'3e7b5088-f07f-4695-a113-e2df4d004834',NULL,'01a2ac38b43b72a792192e292acb4787');
INSERT INTO leasehold_events VALUES(32,0,1798185727.0387821197,'3e7b5088-f07f-4695-a113-e2df4d004834',NULL,'01a2ac38b43e731199d0a6bb4564c16f');
INSERT INTO leasehold_events VALUES(33,0,1798185727.0388128758,'1103db00-40ea-460c-8f0e-fac1bd23568d',NULL,'01a2ac38b43e731199d0a6bc7b966353');
INSERT INTO leasehold_events VALUES(34,0,1798185727.052978754,'fb0b5e57-3229-4588-b348-8322c69bb886','queued',NULL);
INSERT INTO leasehold_events VALUES(35,0,1798185727.054753065,'3e7b5088-f07f-4695-a113-e2df4d004834',NULL,'01a2ac38b44e72dcb8a7dc85eeb33177');
INSERT INTO leasehold_events VALUES(36,0,1798185727.065344572,'1103db00-40ea-460c-8f0e-fac1bd23568d',NULL,'01a2ac38b4597301ac744b9aa491c1a8');
INSERT INTO leasehold_events VALUES(37,0,1798185727.0691151618,'d11c84da-6fb7-4e78-879c-89f2238880ef','queued',NULL);
INSERT INTO leasehold_events VALUES(38,0,1798185727.0831964016,'2013f360-13bf-48a7-8666-cf5b9f0da230','queued',NULL);
INSERT INTO leasehold_events VALUES(39,0,1798185727.0874557494,'2013f360-13bf-48a7-8666-cf5b9f0da230',NULL,'01a2ac38b46f76b490f0ec26b7c66b81');
INSERT INTO leasehold_events VALUES(40,0,1798185727.1006553173,'024ef6ca-7336-41e5-8101-e30483a7abc8','queued',NULL);
INSERT INTO leasehold_events VALUES(41,0,1798185727.1034300326,'024ef6ca-7336-41e5-8101-e30483a7abc8',NULL,'01a2ac38b47f7572b019fcf4c1b9ffde');
INSERT INTO leasehold_events VALUES(42,0,1798185727.1153473854,'2013f360-13bf-48a7-8666-cf5b9f0da230',NULL,'01a2ac38b48b734cadce7ee16ffb8fda');
INSERT INTO leasehold_events VALUES(43,0,1798185727.1231679916,'f5e5b14d-1a67-4a5e-a3c1-7aabe213383b',NULL,'01a2ac38b493716e833dc87895ecab5d');
INSERT INTO leasehold_events VALUES(44,0,1798185727.1330411434,'d11c84da-6fb7-4e78-879c-89f2238880ef',NULL,'01a2ac38b49d74769298d165884c4535');
INSERT INTO leasehold_events VALUES(45,0,1798185727.1368236542,'024ef6ca-7336-41e5-8101-e30483a7abc8',NULL,'01a2ac38b4a0741fbc88445ba31c4335');
INSERT INTO leasehold_events VALUES(46,0,1798185728.0506880283,'fb0b5e57-3229-4588-b348-8322c69bb886',NULL,'01a2ac38b8327227a2a9a30ab905fb1c');
INSERT INTO leasehold_events VALUES(47,0,1798185728.2216191292,'202b59f8-241b-421b-88d8-e33d34dabd7e','queued',NULL);
INSERT INTO leasehold_events VALUES(48,0,1798185728.2270267009,'202b59f8-241b-421b-88d8-e33d34dabd7e',NULL,'01a2ac38b8e374ccad1aca1e60de7888');
INSERT INTO leasehold_events VALUES(49,0,1798185728.2399001121,'202b59f8-241b-421b-88d8-e33d34dabd7e',NULL,'01a2ac38b8ef724c86607b08647293a6');
INSERT INTO leasehold_events VALUES(50,0,1798185728.3337800502,'df493c84-f769-4b32-bf2e-2f7acb2e20ed','queued',NULL);
INSERT INTO leasehold_events VALUES(51,0,1798185728.3376822471,'df493c84-f769-4b32-bf2e-2f7acb2e20ed',NULL,'01a2ac38b95177aa84eca46376af9c68');
INSERT INTO leasehold_events VALUES(52,0,1798185728.3473374843,'df493c84-f769-4b32-bf2e-2f7acb2e20ed',NULL,'01a2ac38b95b7561856fb223e31045fc');
INSERT INTO leasehold_events VALUES(53,0,1798185728.4420578479,'227aa8a2-2059-49b5-a587-885b5adb4335','queued',NULL);
INSERT INTO leasehold_events VALUES(54,0,1798185728.4462327957,'227aa8a2-2059-49b5-a587-885b5adb4335',NULL,'01a2ac38b9be7213b4792615361ccee7');
INSERT INTO leasehold_events VALUES(55,0,1798185728.5205607414,'f01bfb83-8030-4a0d-9502-e56215b7b611','queued',NULL);
INSERT INTO leasehold_events VALUES(56,0,1798185728.5205607414,'f01bfb83-8030-4a0d-9502-e56215b7b611',NULL,'01a2ac38ba0870fbb0f0e8de536db41e');
INSERT INTO leasehold_events VALUES(57,0,1798185728.5406436919,'bbf28ba4-9daf-4b5d-bc7c-62331d847046','queued',NULL);
INSERT INTO leasehold_events VALUES(58,0,1798185728.5561773777,'d4e63dfe-92d3-4d2a-ba20-592d2d21d2c0','queued',NULL);
INSERT INTO leasehold_events VALUES(59,0,1798185728.5727591514,'2c649eaa-7b80-434c-a46c-c8b5f4d784d5','queued',NULL);
INSERT INTO leasehold_events VALUES(60,0,1798185728.5899169445,'b83682c5-381b-437d-bae3-33c6bfc2c38f','queued',NULL);
INSERT INTO leasehold_events VALUES(61,0,1798185728.5899169445,'b83682c5-381b-437d-bae3-33c6bfc2c38f',NULL,'01a2ac38ba4d73d08a77ea5796f4ad66');
INSERT INTO leasehold_events VALUES(62,0,1798185728.6074848174,'c162efb6-d311-4990-9bbf-99cf9db0e524','queued',NULL);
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
INSERT INTO leasehold_dependencies VALUES('b83682c5-381b-437d-bae3-33c6bfc2c38f','2c649eaa-7b80-434c-a46c-c8b5f4d784d5',1,NULL);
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
INSERT INTO leasehold_schedules VALUES('nightly','0 2 * * *','UTC',3600.0,0.0,'skip','{"spec": {"action_kind": "command", "args": {"action_command": "true"}, "execution_target": "host", "required_capabilities": ["leasehold:permitted", "leasehold:env"], "concurrency_key": null, "library_ref": null, "library_content_hash": null}, "settings": {"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "permitted": true, "snapshot": "/fixture/state/environments/36aa758889562e45588680afc6801ad2/01a2ac38b36573c881d0f4e92c25c633"}, "name": "nightly", "priority": 0}',NULL,NULL,1798185726.8231937885,1798250400.0,1798185726.8470940589,NULL,NULL,NULL);
CREATE TABLE leasehold_outputs (
  task_id TEXT NOT NULL REFERENCES schedule_runs(id) ON DELETE CASCADE,
  attempt INTEGER NOT NULL,
  host    TEXT NOT NULL,
  stdout  BLOB NOT NULL,
  stderr  BLOB NOT NULL,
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
INSERT INTO leasehold_attempts VALUES('024ef6ca-7336-41e5-8101-e30483a7abc8',1,'74064a89:8131a35e',1798185727.1368236542,'task',0,NULL,0,0.0056509999999999997732,0.0032639999999999999742,8960,0,3000,300,0.017999999999999998639);
INSERT INTO leasehold_attempts VALUES('1103db00-40ea-460c-8f0e-fac1bd23568d',1,'74064a89:8131a35e',1798185727.065344572,'task',0,NULL,0,0.0067749999999999997724,0.00063199999999999996631,36032,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('2013f360-13bf-48a7-8666-cf5b9f0da230',1,'74064a89:8131a35e',1798185727.1153473854,'task',1,NULL,0,0.0086820000000000004808,0.002334000000000000137,36124,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('202b59f8-241b-421b-88d8-e33d34dabd7e',1,'74064a89:8131a35e',1798185728.2399001121,'task',NULL,9,0,0.0,0.00084299999999999999933,8960,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('3e7b5088-f07f-4695-a113-e2df4d004834',1,'74064a89:8131a35e',1798185727.0053927898,'task',1,NULL,0,0.00080099999999999995422,0.0,8956,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('3e7b5088-f07f-4695-a113-e2df4d004834',2,'74064a89:8131a35e',1798185727.0283977985,'task',1,NULL,0,0.00074399999999999997819,0.0,8956,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('3e7b5088-f07f-4695-a113-e2df4d004834',3,'74064a89:8131a35e',1798185727.054753065,'task',1,NULL,0,0.00081200000000000000476,0.0,8956,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('3e910468-04d7-4ab2-8a36-a8d6cd641296',1,'74064a89:8131a35e',1798185726.8781585692,'task',0,NULL,0,0.0012099999999999999211,0.0,8960,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('7864240f-f867-4310-91ed-86df08d533ee',1,'74064a89:8131a35e',1798185726.9390649795,'task',7,NULL,0,0.0010480000000000001033,0.0,8956,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('8598c8db-dcb5-48f0-ab59-d24070c73952',1,'74064a89:8131a35e',1798185726.9879920482,'task',NULL,9,0,0.00075699999999999996892,0.0,8960,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('8979252e-d2ff-4188-9030-ad46cd51bc42',1,'74064a89:8131a35e',1798185726.9145627021,'task',0,NULL,0,0.00080699999999999999164,0.0,8960,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('90ca6d07-605e-4ee4-a399-e4e3a6198170',1,'74064a89:8131a35e',1798185726.8948347568,'task',0,NULL,0,0.0,0.00085499999999999996575,8960,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('a5f74631-0f81-444c-9f73-a3f2e1ca4e63',1,'74064a89:8131a35e',1798185726.9570069312,'task',0,NULL,0,0.0011399999999999999543,0.0,8960,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('df493c84-f769-4b32-bf2e-2f7acb2e20ed',1,'74064a89:8131a35e',1798185728.3473374843,'task',1,NULL,0,0.0008270000000000000441,0.0,8960,0,NULL,NULL,NULL);
INSERT INTO leasehold_attempts VALUES('f5e5b14d-1a67-4a5e-a3c1-7aabe213383b',1,'74064a89:8131a35e',1798185727.1231679916,'timeout',NULL,15,0,0.0014389999999999999579,0.0,8960,1,NULL,NULL,NULL);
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
INSERT INTO leasehold_agent_runs VALUES('024ef6ca-7336-41e5-8101-e30483a7abc8',1,1798185727.1362426281,'claude','894c178f-0ef8-4ab0-9469-a923df4fdecc',replace('The work is done.\n\n- first finding\n- second finding','\n',char(10)),'[]',NULL,0);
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
INSERT INTO leasehold_conversations VALUES('024ef6ca-7336-41e5-8101-e30483a7abc8','894c178f-0ef8-4ab0-9469-a923df4fdecc',NULL,'/fixture',3000,300,0.017999999999999998639);
CREATE TABLE leasehold_replies (
  task_id      TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  conversation TEXT NOT NULL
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
COMMIT;
