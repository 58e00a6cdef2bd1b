PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE __diesel_schema_migrations (
       version VARCHAR(50) PRIMARY KEY NOT NULL,
       run_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP
);
INSERT INTO __diesel_schema_migrations VALUES('20261130000001','2027-01-09 09:59:08');
INSERT INTO __diesel_schema_migrations VALUES('20261130000002','2027-01-09 09:59:08');
INSERT INTO __diesel_schema_migrations VALUES('20261130000003','2027-01-09 09:59:08');
INSERT INTO __diesel_schema_migrations VALUES('20261130000004','2027-01-09 09:59:08');
INSERT INTO __diesel_schema_migrations VALUES('20261130000005','2027-01-09 09:59:08');
INSERT INTO __diesel_schema_migrations VALUES('20261130000007','2027-01-09 09:59:08');
INSERT INTO __diesel_schema_migrations VALUES('20261130000008','2027-01-09 09:59:08');
INSERT INTO __diesel_schema_migrations VALUES('20261130000009','2027-01-09 09:59:08');
INSERT INTO __diesel_schema_migrations VALUES('20261130000010','2027-01-09 09:59:08');
INSERT INTO __diesel_schema_migrations VALUES('20261130000011','2027-01-09 09:59:08');
INSERT INTO __diesel_schema_migrations VALUES('20261130000012','2027-01-09 09:59:08');
INSERT INTO __diesel_schema_migrations VALUES('20261130000013','2027-01-09 09:59:08');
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
INSERT INTO schedule_runs VALUES('f8e626f0-cb62-4ef6-82a4-aa54ef8bd410',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','cancelled',NULL,NULL,0,1799488748.9267609119,1799488749.0448105335,NULL,1799488748.9267609119,1799488749.0448105335,'run.cancelled.orchestrator','task application cancelled before lease','[]',1799488748.9267609119,NULL,NULL,NULL,0,'[]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('d7b78e65-c5b5-4b37-ba60-a26973e9f984',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','cancelled',NULL,NULL,0,1799488748.940821886,1799488749.0600442886,NULL,1799488748.940821886,1799488749.0600442886,'run.cancelled.orchestrator','task application cancelled before lease','[]',1799488568.940821886,NULL,NULL,NULL,0,'[]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('6c3a0520-8e08-4e42-ab21-016eb1c971d9',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','cancelled',NULL,NULL,0,1799488748.9555318355,1799488749.0159111022,NULL,1799488748.9555318355,1799488749.0159111022,'run.cancelled.orchestrator','task application cancelled before lease','[]',1799488748.9555318355,NULL,NULL,NULL,0,'["b", "a"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('e0ca5261-9bf2-4ece-8d9d-bd0aab4a919b',NULL,NULL,'{}','command','{"action_engine_options": {"a": 1e+3, "b": 1.50}, "action_command": "sh", "action_command_args": ["-c", "true"]}','cancelled',NULL,NULL,0,1799488748.970957756,1799488749.0761735438,NULL,1799488748.970957756,1799488749.0761735438,'run.cancelled.orchestrator','task application cancelled before lease','[]',1799488748.970957756,NULL,NULL,NULL,0,'[]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('bf34ce1a-4d6d-49a0-aea7-28bc55022cc9',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','cancelled',NULL,NULL,0,1799488748.9864199161,1799488749.0916974545,NULL,1799488748.9864199161,1799488749.0916974545,'run.cancelled.orchestrator','task application cancelled before lease','[]',1799488748.9864199161,NULL,NULL,NULL,0,'[]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('52ff1347-7113-4eb5-b5de-23d6ddc5d0c2',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','cancelled',NULL,NULL,0,1799488749.0006721019,1799488749.1063501834,NULL,1799488749.0006721019,1799488749.1063501834,'run.cancelled.orchestrator','task application cancelled before lease','[]',1799488749.0006721019,NULL,NULL,NULL,0,'[]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('a0b0242e-861a-4ab4-b947-1aac24832eea',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "true"]}','cancelled',NULL,'6c3a0520-8e08-4e42-ab21-016eb1c971d9',1,1799488749.0303423404,1799488749.121200323,NULL,1799488749.0303423404,1799488749.121200323,'run.cancelled.orchestrator','task application cancelled before lease','[]',1799488749.0303423404,NULL,NULL,NULL,0,'["b", "a"]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('308fb12a-d186-4a95-9e6c-17485f2a51f4',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$FIXTURE_ENDS\" ] || { echo >a; until [ -e go ]; do sleep 0.1; done; }; echo ended"]}','running',NULL,NULL,0,1799488749.134021759,NULL,NULL,1799488749.134021759,1799488749.174838066,'run.started.ok','claimed by host worker a9a5f122:5f18ff4e','[]',1799488749.134021759,'a9a5f122:5f18ff4e',1799488759.1748399734,NULL,1,'[]','host',NULL,NULL);
INSERT INTO schedule_runs VALUES('8bf0168e-e4f1-4ccb-b6f5-ffa399391259',NULL,NULL,'{}','command','{"action_command": "sh", "action_command_args": ["-c", "[ \"$FIXTURE_ENDS\" ] || { echo >b; until [ -e go ]; do sleep 0.1; done; }; echo ended"]}','running',NULL,NULL,0,1799488749.1464498043,NULL,NULL,1799488749.1464498043,1799488749.1748859882,'run.started.ok','claimed by host worker a9a5f122:5f18ff4e','[]',1799488749.1464498043,'a9a5f122:5f18ff4e',1799488759.1748862267,NULL,1,'[]','host',NULL,NULL);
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
INSERT INTO status_transitions VALUES('01a2f9e33d8c74dab4c6bff07592d14c','schedule_run','d7b78e65-c5b5-4b37-ba60-a26973e9f984','queued','waiting_dependency','run.waiting_dependency.not_before','it is not to be started yet','[]','operator','submit',1799488748.940821886,'{}');
INSERT INTO status_transitions VALUES('01a2f9e33dd77623af8516f903efa774','schedule_run','6c3a0520-8e08-4e42-ab21-016eb1c971d9','queued','cancelled','run.cancelled.orchestrator','task application cancelled before lease','[]','operator','65534',1799488749.0159111022,'{}');
INSERT INTO status_transitions VALUES('01a2f9e33df473f98476cc6d841029fd','schedule_run','f8e626f0-cb62-4ef6-82a4-aa54ef8bd410','queued','cancelled','run.cancelled.orchestrator','task application cancelled before lease','[]','operator','65534',1799488749.0448105335,'{}');
INSERT INTO status_transitions VALUES('01a2f9e33e04704facefa45e0ad7cfb4','schedule_run','d7b78e65-c5b5-4b37-ba60-a26973e9f984','waiting_dependency','cancelled','run.cancelled.orchestrator','task application cancelled before lease','[]','operator','65534',1799488749.0600442886,'{}');
INSERT INTO status_transitions VALUES('01a2f9e33e1471c287d112d49df27117','schedule_run','e0ca5261-9bf2-4ece-8d9d-bd0aab4a919b','queued','cancelled','run.cancelled.orchestrator','task application cancelled before lease','[]','operator','65534',1799488749.0761735438,'{}');
INSERT INTO status_transitions VALUES('01a2f9e33e2370d19a566ef0a4ffb05f','schedule_run','bf34ce1a-4d6d-49a0-aea7-28bc55022cc9','queued','cancelled','run.cancelled.orchestrator','task application cancelled before lease','[]','operator','65534',1799488749.0916974545,'{}');
INSERT INTO status_transitions VALUES('01a2f9e33e327729ad7ad73d47aad758','schedule_run','52ff1347-7113-4eb5-b5de-23d6ddc5d0c2','queued','cancelled','run.cancelled.orchestrator','task application cancelled before lease','[]','operator','65534',1799488749.1063501834,'{}');
INSERT INTO status_transitions VALUES('01a2f9e33e4171a88705a4418758b956','schedule_run','a0b0242e-861a-4ab4-b947-1aac24832eea','queued','cancelled','run.cancelled.orchestrator','task application cancelled before lease','[]','operator','65534',1799488749.121200323,'{}');
INSERT INTO status_transitions VALUES('01a2f9e33e7277bb853e87c2476f459b','dispatch','01a2f9e33e1471c287d112d49df27117','pending','delivering','dispatch.delivering.attempt','attempt 1 of 12 by a9a5f122:5f18ff4e','[]','system','a9a5f122:5f18ff4e',1799488749.1700501441,'{}');
INSERT INTO status_transitions VALUES('01a2f9e33e7673e89d99a14abbb3200e','schedule_run','308fb12a-d186-4a95-9e6c-17485f2a51f4','queued','running','run.started.ok','claimed by host worker a9a5f122:5f18ff4e','[]','system','a9a5f122:5f18ff4e',1799488749.174838066,'{}');
INSERT INTO status_transitions VALUES('01a2f9e33e7673e89d99a14bbe6872ed','schedule_run','8bf0168e-e4f1-4ccb-b6f5-ffa399391259','queued','running','run.started.ok','claimed by host worker a9a5f122:5f18ff4e','[]','system','a9a5f122:5f18ff4e',1799488749.1748859882,'{}');
INSERT INTO status_transitions VALUES('01a2f9e33e80745a872d84f66338f192','dispatch','01a2f9e33e1471c287d112d49df27117','delivering','delivered','dispatch.delivered.transport_ok','the receiver has it','[]','system','a9a5f122:5f18ff4e',1799488749.1839997768,'{}');
CREATE TABLE workers (
  worker_id               TEXT NOT NULL PRIMARY KEY,
  advertised_capabilities JSON NOT NULL DEFAULT '[]',
  execution_targets       JSON NOT NULL DEFAULT '[]',
  last_heartbeat_at       REAL NOT NULL,
  leased_run_id           TEXT REFERENCES schedule_runs(id)
);
INSERT INTO workers VALUES('a9a5f122:5f18ff4e','[]','["host"]',1799488749.1689324378,NULL);
CREATE TABLE schema_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO schema_meta VALUES('version','4');
INSERT INTO schema_meta VALUES('lineage','lionagi');
INSERT INTO schema_meta VALUES('created_at','1799488748.9203978');
CREATE TABLE leasehold_meta (
  "key" TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);
INSERT INTO leasehold_meta VALUES('store_id','44af4455745d44bfae2357a5f867d9a3');
INSERT INTO leasehold_meta VALUES('created_at','1799488748.9203978');
CREATE TABLE leasehold_runs (
  run_id              TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  -- Directory, variables, limits, timeout and grace, as one JSON object.
  settings            JSON,
  stdin               BLOB,
  cancel_requested_at REAL,
  cancel_source       TEXT,
  cancel_actor        TEXT,
  lease_expiries      INTEGER NOT NULL DEFAULT 0
, wake_at REAL, expires_at REAL, failures INTEGER NOT NULL DEFAULT 0);
INSERT INTO leasehold_runs VALUES('f8e626f0-cb62-4ef6-82a4-aa54ef8bd410','{"cwd": "/", "env": {"NAME": "gr\u00f6\u00dfe"}, "timeout": 5400.0, "grace": 0.00001}',NULL,NULL,NULL,NULL,0,NULL,NULL,0);
INSERT INTO leasehold_runs VALUES('d7b78e65-c5b5-4b37-ba60-a26973e9f984','{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0, "only": [7], "final": [-9]}}',NULL,NULL,NULL,NULL,0,1799488808.9370331764,NULL,0);
INSERT INTO leasehold_runs VALUES('6c3a0520-8e08-4e42-ab21-016eb1c971d9','{"limits": {"nofile": 64, "as": 1073741824, "cpu": 5}}',X'74657874',NULL,NULL,NULL,0,NULL,NULL,0);
INSERT INTO leasehold_runs VALUES('e0ca5261-9bf2-4ece-8d9d-bd0aab4a919b','{"notify": {"to": "command:tell", "attempts": 12, "within": 3600.0}}',NULL,NULL,NULL,NULL,0,NULL,NULL,0);
INSERT INTO leasehold_runs VALUES('bf34ce1a-4d6d-49a0-aea7-28bc55022cc9','{"cwd": "/", "contract": {"files": [{"path": "a"}, {"path": "b", "not_empty": true}], "check": {"argv": ["true"], "timeout": 60.0}}}',NULL,NULL,NULL,NULL,0,NULL,NULL,0);
INSERT INTO leasehold_runs VALUES('52ff1347-7113-4eb5-b5de-23d6ddc5d0c2','{"cwd": "/", "contract": {"json": {"path": "c", "schema": {"type": "number", "maximum": 1.5}}}}',NULL,NULL,NULL,NULL,0,NULL,NULL,0);
INSERT INTO leasehold_runs VALUES('a0b0242e-861a-4ab4-b947-1aac24832eea','{"limits": {"nofile": 64, "as": 1073741824, "cpu": 5}}',X'74657874',NULL,NULL,NULL,0,NULL,NULL,0);
INSERT INTO leasehold_runs VALUES('8bf0168e-e4f1-4ccb-b6f5-ffa399391259','{"contract": {"check": {"argv": ["sh", "-c", "false"], "timeout": 60.0}}}',NULL,NULL,NULL,NULL,0,NULL,NULL,0);
CREATE TABLE leasehold_attempts (
  run_id         TEXT NOT NULL REFERENCES schedule_runs(id) ON DELETE CASCADE,
  epoch          INTEGER NOT NULL,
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
  PRIMARY KEY (run_id, epoch)
);
CREATE TABLE leasehold_keys (
  "key"        TEXT NOT NULL PRIMARY KEY,
  -- Of everything that makes up the task, in a canonical form.
  payload_hash TEXT NOT NULL,
  run_id       TEXT NOT NULL,
  created_at   REAL NOT NULL
);
INSERT INTO leasehold_keys VALUES('0','15b73bd26e7bad317835dc659d3dd8b95561bf63a94a59c38ef5f6bdd63799ec','f8e626f0-cb62-4ef6-82a4-aa54ef8bd410',1799488748.9267609119);
INSERT INTO leasehold_keys VALUES('1','09ef9ee6c025f46c095184dd1753fe012e7d0fb2840d94616e64cea1f13c53ec','d7b78e65-c5b5-4b37-ba60-a26973e9f984',1799488748.940821886);
INSERT INTO leasehold_keys VALUES('2','3e625e2d1a0a85fb1e906d0a83005f611795dc33df1eefaf503fcf2e818664e0','6c3a0520-8e08-4e42-ab21-016eb1c971d9',1799488748.9555318355);
INSERT INTO leasehold_keys VALUES('3','7a0558b15fa3ac1c1ab0f07d32bafc676c60fd82886c9ac7cd2268129815303f','e0ca5261-9bf2-4ece-8d9d-bd0aab4a919b',1799488748.970957756);
INSERT INTO leasehold_keys VALUES('4','7c472e406614ef9d3c1bb60af48a591dfa992f5c826e7f237b7636cb461870a8','bf34ce1a-4d6d-49a0-aea7-28bc55022cc9',1799488748.9864199161);
INSERT INTO leasehold_keys VALUES('5','413aba576240d023248994ac2dedad024e60ce15fe467132055840f501fe539b','52ff1347-7113-4eb5-b5de-23d6ddc5d0c2',1799488749.0006721019);
INSERT INTO leasehold_keys VALUES('again','fe64ec7cf182216f11e04e2da3a628629bd00d7f4d1282fbfa55d342996d311e','a0b0242e-861a-4ab4-b947-1aac24832eea',1799488749.0303423404);
CREATE TABLE leasehold_events (
  number     INTEGER NOT NULL PRIMARY KEY,
  -- PostgreSQL's order; there is one writer at a time here.
  stamp      BIGINT NOT NULL DEFAULT 0,
  created_at REAL NOT NULL,
  -- No foreign key: an event outlives its run, as its fact does.
  run_id     TEXT NOT NULL,
  -- The status in which a run began; a change has its fact instead.
  status     TEXT,
  fact_id    TEXT
);
INSERT INTO leasehold_events VALUES(1,0,1799488748.9267609119,'f8e626f0-cb62-4ef6-82a4-aa54ef8bd410','queued',NULL);
INSERT INTO leasehold_events VALUES(2,0,1799488748.940821886,'d7b78e65-c5b5-4b37-ba60-a26973e9f984','queued',NULL);
INSERT INTO leasehold_events VALUES(3,0,1799488748.940821886,'d7b78e65-c5b5-4b37-ba60-a26973e9f984',NULL,'01a2f9e33d8c74dab4c6bff07592d14c');
INSERT INTO leasehold_events VALUES(4,0,1799488748.9555318355,'6c3a0520-8e08-4e42-ab21-016eb1c971d9','queued',NULL);
INSERT INTO leasehold_events VALUES(5,0,1799488748.970957756,'e0ca5261-9bf2-4ece-8d9d-bd0aab4a919b','queued',NULL);
INSERT INTO leasehold_events VALUES(6,0,1799488748.9864199161,'bf34ce1a-4d6d-49a0-aea7-28bc55022cc9','queued',NULL);
INSERT INTO leasehold_events VALUES(7,0,1799488749.0006721019,'52ff1347-7113-4eb5-b5de-23d6ddc5d0c2','queued',NULL);
INSERT INTO leasehold_events VALUES(8,0,1799488749.0159111022,'6c3a0520-8e08-4e42-ab21-016eb1c971d9',NULL,'01a2f9e33dd77623af8516f903efa774');
INSERT INTO leasehold_events VALUES(9,0,1799488749.0303423404,'a0b0242e-861a-4ab4-b947-1aac24832eea','queued',NULL);
INSERT INTO leasehold_events VALUES(10,0,1799488749.0448105335,'f8e626f0-cb62-4ef6-82a4-aa54ef8bd410',NULL,'01a2f9e33df473f98476cc6d841029fd');
INSERT INTO leasehold_events VALUES(11,0,1799488749.0600442886,'d7b78e65-c5b5-4b37-ba60-a26973e9f984',NULL,'01a2f9e33e04704facefa45e0ad7cfb4');
INSERT INTO leasehold_events VALUES(12,0,1799488749.0761735438,'e0ca5261-9bf2-4ece-8d9d-bd0aab4a919b',NULL,'01a2f9e33e1471c287d112d49df27117');
INSERT INTO leasehold_events VALUES(13,0,1799488749.0916974545,'bf34ce1a-4d6d-49a0-aea7-28bc55022cc9',NULL,'01a2f9e33e2370d19a566ef0a4ffb05f');
INSERT INTO leasehold_events VALUES(14,0,1799488749.1063501834,'52ff1347-7113-4eb5-b5de-23d6ddc5d0c2',NULL,'01a2f9e33e327729ad7ad73d47aad758');
INSERT INTO leasehold_events VALUES(15,0,1799488749.121200323,'a0b0242e-861a-4ab4-b947-1aac24832eea',NULL,'01a2f9e33e4171a88705a4418758b956');
INSERT INTO leasehold_events VALUES(16,0,1799488749.134021759,'308fb12a-d186-4a95-9e6c-17485f2a51f4','queued',NULL);
INSERT INTO leasehold_events VALUES(17,0,1799488749.1464498043,'8bf0168e-e4f1-4ccb-b6f5-ffa399391259','queued',NULL);
INSERT INTO leasehold_events VALUES(18,0,1799488749.174838066,'308fb12a-d186-4a95-9e6c-17485f2a51f4',NULL,'01a2f9e33e7673e89d99a14abbb3200e');
INSERT INTO leasehold_events VALUES(19,0,1799488749.1748859882,'8bf0168e-e4f1-4ccb-b6f5-ffa399391259',NULL,'01a2f9e33e7673e89d99a14bbe6872ed');
CREATE TABLE leasehold_transition_keys (
  run_id          TEXT NOT NULL REFERENCES schedule_runs(id) ON DELETE CASCADE,
  "key"           TEXT NOT NULL,
  -- Of everything that makes up the request, in a canonical form.
  content_hash    TEXT NOT NULL,
  -- What was answered.
  fact_id         TEXT NOT NULL,
  event_id        TEXT NOT NULL,
  previous_status TEXT NOT NULL,
  status          TEXT NOT NULL,
  created_at      REAL NOT NULL,
  PRIMARY KEY (run_id, "key")
);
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
INSERT INTO dispatch_outbox VALUES('01a2f9e33e1471c287d112d49df27117','leasehold.task_ended','command:tell','{"type": "leasehold.task_ended", "event": "01a2f9e33e1471c287d112d49df27117", "timestamp": "2027-01-09T09:59:09.076Z", "data": {"run_id": "e0ca5261-9bf2-4ece-8d9d-bd0aab4a919b", "kind": "command", "status": "cancelled", "reason_code": "run.cancelled.orchestrator", "exit_code": null, "attempts": 0, "created_at": 1799488748.9709578, "ended_at": 1799488749.0761735}}','leasehold.task_ended:e0ca5261-9bf2-4ece-8d9d-bd0aab4a919b','delivered',1,12,11799488764.170049667,0,NULL,NULL,'e0ca5261-9bf2-4ece-8d9d-bd0aab4a919b',NULL,1799488749.0761735438,1799492349.0761735439,1799488749.1839997768);
CREATE TABLE leasehold_adapters (
  worker_id TEXT NOT NULL PRIMARY KEY,
  kinds     JSON NOT NULL
);
INSERT INTO leasehold_adapters VALUES('a9a5f122:5f18ff4e','["agent", "command", "engine", "fanout", "flow", "flow_yaml", "play", "workflow"]');
CREATE TABLE leasehold_steps (
  run_id    TEXT NOT NULL REFERENCES schedule_runs(id) ON DELETE CASCADE,
  step      INTEGER NOT NULL,
  name      TEXT,
  kind      TEXT NOT NULL,
  epoch     INTEGER NOT NULL,
  begun_at  REAL NOT NULL,
  ended_at  REAL,
  exit_code INTEGER,
  PRIMARY KEY (run_id, step)
);
CREATE TABLE leasehold_pauses (
  scope  TEXT NOT NULL CHECK (scope IN ('queue', 'kind', 'target')),
  -- The kind or the target; empty for the queue.
  value  TEXT NOT NULL,
  since  REAL NOT NULL,
  -- Who has paused it, as in status_transitions.
  source TEXT NOT NULL,
  actor  TEXT NOT NULL,
  reason TEXT,
  PRIMARY KEY (scope, value)
);
CREATE TABLE leasehold_dispatch_keys (
  dispatch_id     TEXT NOT NULL REFERENCES dispatch_outbox(id) ON DELETE CASCADE,
  "key"           TEXT NOT NULL,
  -- Of everything that makes up the request, in a canonical form.
  content_hash    TEXT NOT NULL,
  -- What was answered.
  fact_id         TEXT NOT NULL,
  previous_status TEXT NOT NULL,
  status          TEXT NOT NULL,
  created_at      REAL NOT NULL,
  PRIMARY KEY (dispatch_id, "key")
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
CREATE INDEX leasehold_leases ON schedule_runs (status, lease_expires_at, id)
  WHERE status = 'running';
CREATE INDEX leasehold_busy_keys ON schedule_runs (status, concurrency_key)
  WHERE status = 'running' AND concurrency_key IS NOT NULL;
CREATE INDEX leasehold_listing ON schedule_runs (created_at, id);
CREATE INDEX leasehold_waiting ON schedule_runs (id)
  WHERE status IN ('waiting_dependency', 'retry_wait');
CREATE INDEX leasehold_wakes ON leasehold_runs (wake_at, run_id) WHERE wake_at IS NOT NULL;
CREATE INDEX leasehold_expiries ON leasehold_runs (expires_at, run_id) WHERE expires_at IS NOT NULL;
CREATE TRIGGER leasehold_newest_event_stays BEFORE DELETE ON leasehold_events
WHEN OLD.number = (SELECT max(number) FROM leasehold_events)
BEGIN
  SELECT RAISE(ABORT, 'the newest event stays: its number would be given again');
END;
CREATE TRIGGER leasehold_events_of_runs AFTER INSERT ON schedule_runs
BEGIN
  INSERT INTO leasehold_events (created_at, run_id, status) VALUES (NEW.created_at, NEW.id, NEW.status);
END;
CREATE TRIGGER leasehold_events_of_changes AFTER INSERT ON status_transitions
WHEN NEW.entity_type = 'schedule_run'
BEGIN
  INSERT INTO leasehold_events (created_at, run_id, fact_id) VALUES (NEW.created_at, NEW.entity_id, NEW.id);
END;
CREATE UNIQUE INDEX idx_dispatch_outbox_dedup ON dispatch_outbox (dedup_key)
  WHERE dedup_key IS NOT NULL;
CREATE INDEX idx_dispatch_outbox_due ON dispatch_outbox (status, next_attempt_at)
  WHERE status IN ('pending', 'delivering');
CREATE INDEX leasehold_notices_due ON dispatch_outbox (kind, next_attempt_at, id)
  WHERE kind = 'leasehold.task_ended' AND status IN ('pending', 'delivering');
CREATE INDEX leasehold_notices ON dispatch_outbox (created_at, id)
  WHERE kind = 'leasehold.task_ended';
CREATE INDEX leasehold_notice_runs ON dispatch_outbox (schedule_run_id)
  WHERE schedule_run_id IS NOT NULL;
CREATE INDEX leasehold_queue ON schedule_runs (schedule_id, queued_at, id, action_kind, execution_target)
  WHERE status = 'queued' AND schedule_id IS NULL;
CREATE INDEX leasehold_children ON schedule_runs (chain_parent_id) WHERE chain_parent_id IS NOT NULL;
CREATE INDEX leasehold_ready ON schedule_runs (
  schedule_id,
  substr(action_kind || char(31) || coalesce(execution_target, '') || char(31) || coalesce(required_capabilities, '')
    || char(31) || coalesce(concurrency_key, ''), 1, 600),
  queued_at, id
) WHERE status = 'queued' AND schedule_id IS NULL;
COMMIT;
