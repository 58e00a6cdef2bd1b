--
-- PostgreSQL database dump
--


-- Dumped from database version 15.20 (Debian 15.20-0+deb12u1)
-- Dumped by pg_dump version 15.20 (Debian 15.20-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: leasehold_add_events_of_tasks(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.leasehold_add_events_of_tasks() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
  INSERT INTO leasehold_events (stamp, created_at, task_id, status)
  SELECT (SELECT leasehold_event_stamp()), created_at, id, status FROM added;
  PERFORM pg_notify('leasehold', '');
  RETURN NULL;
END
$$;


--
-- Name: leasehold_add_events_of_transitions(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.leasehold_add_events_of_transitions() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
  INSERT INTO leasehold_events (stamp, created_at, task_id, transition_id)
  SELECT (SELECT leasehold_event_stamp()), created_at, entity_id, id FROM added WHERE entity_type = 'schedule_run';
  RETURN NULL;
END
$$;


--
-- Name: leasehold_event_offset(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.leasehold_event_offset() RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$SELECT 0::bigint$$;


--
-- Name: leasehold_event_stamp(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.leasehold_event_stamp() RETURNS bigint
    LANGUAGE sql
    AS $$
  SELECT greatest(pg_current_xact_id()::text::bigint, pg_snapshot_xmax(pg_current_snapshot())::text::bigint - 1)
    + leasehold_event_offset()
$$;


--
-- Name: leasehold_keep_transition_of_event(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.leasehold_keep_transition_of_event() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
  INSERT INTO leasehold_event_transitions
  VALUES (OLD.id, OLD.previous_status, OLD.status, OLD.reason_code, OLD.source, OLD.actor, OLD.created_at)
  ON CONFLICT DO NOTHING;
  RETURN NULL;
END
$$;


--
-- Name: leasehold_refuse_terminal_change(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.leasehold_refuse_terminal_change() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
  RAISE EXCEPTION 'a terminal run never changes' USING ERRCODE = 'check_violation';
END
$$;


--
-- Name: leasehold_remove_variables(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.leasehold_remove_variables() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
  UPDATE leasehold_tasks SET variables = NULL WHERE task_id = NEW.id AND variables IS NOT NULL;
  RETURN NULL;
END
$$;


--
-- Name: leasehold_wake_dependents(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.leasehold_wake_dependents() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
  UPDATE leasehold_dependencies SET ended_as = NEW.status WHERE after_id = NEW.id;
  IF FOUND THEN
    PERFORM 1 FROM leasehold_tasks
    WHERE task_id IN (SELECT d.task_id FROM leasehold_dependencies AS d WHERE d.after_id = NEW.id)
    ORDER BY task_id FOR UPDATE;
    UPDATE leasehold_tasks SET wake_at = CASE
        WHEN wake_at > 0 AND (NEW.status = 'completed' OR NOT EXISTS (
          SELECT 1 FROM leasehold_dependencies AS d
          WHERE d.task_id = leasehold_tasks.task_id AND d.after_id = NEW.id AND d.must_complete = 1)) THEN wake_at
        ELSE 0 END
    WHERE task_id IN (SELECT d.task_id FROM leasehold_dependencies AS d WHERE d.after_id = NEW.id);
  END IF;
  RETURN NULL;
END
$$;


SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: __diesel_schema_migrations; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.__diesel_schema_migrations (
    version character varying(50) NOT NULL,
    run_on timestamp without time zone DEFAULT CURRENT_TIMESTAMP NOT NULL
);


--
-- Name: dispatch_outbox; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.dispatch_outbox (
    id text NOT NULL COLLATE pg_catalog."C",
    kind text NOT NULL,
    deliver_to text NOT NULL,
    payload json NOT NULL,
    dedup_key text COLLATE pg_catalog."C",
    status text DEFAULT 'pending'::text NOT NULL,
    attempt integer DEFAULT 0 NOT NULL,
    max_attempts integer DEFAULT 8 NOT NULL,
    next_attempt_at double precision NOT NULL,
    ack_required integer DEFAULT 0 NOT NULL,
    ack_token text,
    session_id text COLLATE pg_catalog."C",
    schedule_run_id text COLLATE pg_catalog."C",
    last_error text,
    created_at double precision NOT NULL,
    expires_at double precision,
    updated_at double precision,
    CONSTRAINT ck_dispatch_outbox_status CHECK ((status = ANY (ARRAY['pending'::text, 'delivering'::text, 'delivered'::text, 'acked'::text, 'dead_letter'::text, 'expired'::text])))
);


--
-- Name: invocations; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.invocations (
    id text NOT NULL COLLATE pg_catalog."C"
);


--
-- Name: leasehold_agent_runs; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_agent_runs (
    task_id text NOT NULL COLLATE pg_catalog."C",
    attempt integer NOT NULL,
    ended_at double precision NOT NULL,
    format text,
    session text,
    answer text,
    denied json NOT NULL,
    check_output text,
    is_cut_short integer NOT NULL
);


--
-- Name: leasehold_attempts; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_attempts (
    task_id text NOT NULL COLLATE pg_catalog."C",
    attempt integer NOT NULL,
    owner text NOT NULL,
    ended_at double precision NOT NULL,
    ended_by text NOT NULL,
    exit_code integer,
    signal integer,
    core_dumped integer,
    user_seconds double precision,
    system_seconds double precision,
    max_rss_kib bigint,
    leftovers integer,
    input_tokens bigint,
    output_tokens bigint,
    cost_usd double precision
);


--
-- Name: leasehold_conversations; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_conversations (
    id text NOT NULL COLLATE pg_catalog."C",
    session text NOT NULL,
    host text,
    directory text NOT NULL,
    input_tokens bigint NOT NULL,
    output_tokens bigint NOT NULL,
    cost_usd double precision NOT NULL
);


--
-- Name: leasehold_dependencies; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_dependencies (
    task_id text NOT NULL COLLATE pg_catalog."C",
    after_id text NOT NULL COLLATE pg_catalog."C",
    must_complete integer NOT NULL,
    ended_as text
);


--
-- Name: leasehold_dispatch_keys; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_dispatch_keys (
    dispatch_id text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    content_hash text NOT NULL,
    transition_id text NOT NULL,
    previous_status text NOT NULL,
    status text NOT NULL,
    created_at double precision NOT NULL
);


--
-- Name: leasehold_event_transitions; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_event_transitions (
    transition_id text NOT NULL COLLATE pg_catalog."C",
    previous_status text,
    status text NOT NULL,
    reason_code text NOT NULL,
    source text NOT NULL,
    actor text,
    created_at double precision NOT NULL
);


--
-- Name: leasehold_events; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_events (
    number bigint NOT NULL,
    stamp bigint NOT NULL,
    created_at double precision NOT NULL,
    task_id text NOT NULL COLLATE pg_catalog."C",
    status text,
    transition_id text COLLATE pg_catalog."C"
);


--
-- Name: leasehold_events_number_seq; Type: SEQUENCE; Schema: public; Owner: -
--

ALTER TABLE public.leasehold_events ALTER COLUMN number ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME public.leasehold_events_number_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


--
-- Name: leasehold_keys; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_keys (
    key text NOT NULL COLLATE pg_catalog."C",
    payload_hash text NOT NULL,
    task_id text NOT NULL COLLATE pg_catalog."C",
    created_at double precision NOT NULL
);


--
-- Name: leasehold_limits; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_limits (
    name text NOT NULL COLLATE pg_catalog."C",
    slots integer,
    closed_until double precision,
    reason text
);


--
-- Name: leasehold_meta; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_meta (
    key text NOT NULL,
    value text NOT NULL
);


--
-- Name: leasehold_migrations; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_migrations (
    version text NOT NULL,
    run_on timestamp without time zone DEFAULT CURRENT_TIMESTAMP NOT NULL
);


--
-- Name: leasehold_outputs; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_outputs (
    task_id text NOT NULL COLLATE pg_catalog."C",
    attempt integer NOT NULL,
    host text NOT NULL,
    stdout bytea NOT NULL,
    stderr bytea NOT NULL
);


--
-- Name: leasehold_pauses; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_pauses (
    scope text NOT NULL,
    value text NOT NULL,
    since double precision NOT NULL,
    source text NOT NULL,
    actor text NOT NULL,
    reason text,
    CONSTRAINT leasehold_pauses_scope_check CHECK ((scope = ANY (ARRAY['queue'::text, 'kind'::text, 'target'::text])))
);


--
-- Name: leasehold_replies; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_replies (
    task_id text NOT NULL COLLATE pg_catalog."C",
    conversation text NOT NULL COLLATE pg_catalog."C"
);


--
-- Name: leasehold_schedules; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_schedules (
    name text NOT NULL COLLATE pg_catalog."C",
    cron text NOT NULL,
    zone text NOT NULL,
    catch_up double precision NOT NULL,
    jitter double precision NOT NULL,
    overlap text NOT NULL,
    task json NOT NULL,
    variables json,
    stdin bytea,
    created_at double precision NOT NULL,
    next_at double precision NOT NULL,
    paused_at double precision,
    fired_at double precision,
    last_task_id text COLLATE pg_catalog."C",
    note text,
    CONSTRAINT leasehold_schedules_overlap_check CHECK ((overlap = ANY (ARRAY['skip'::text, 'queue'::text, 'replace'::text])))
);


--
-- Name: leasehold_steps; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_steps (
    task_id text NOT NULL COLLATE pg_catalog."C",
    step integer NOT NULL,
    name text,
    kind text NOT NULL,
    attempt integer NOT NULL,
    begun_at double precision NOT NULL,
    ended_at double precision,
    exit_code integer,
    problem text
);


--
-- Name: leasehold_tasks; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_tasks (
    task_id text NOT NULL COLLATE pg_catalog."C",
    settings json,
    variables json,
    stdin bytea,
    cancel_requested_at double precision,
    cancel_source text,
    cancel_actor text,
    lease_expiries integer DEFAULT 0 NOT NULL,
    failures integer DEFAULT 0 NOT NULL,
    wake_at double precision,
    expires_at double precision,
    name text,
    named_at double precision,
    home text,
    home_until double precision
);


--
-- Name: leasehold_transition_keys; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_transition_keys (
    task_id text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    content_hash text NOT NULL,
    transition_id text NOT NULL,
    event_id text NOT NULL,
    previous_status text NOT NULL,
    status text NOT NULL,
    created_at double precision NOT NULL
);


--
-- Name: leasehold_workers; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_workers (
    worker_id text NOT NULL COLLATE pg_catalog."C",
    kinds json,
    commands json,
    lease_ttl double precision,
    machine text,
    trouble text,
    left_at double precision,
    concurrency integer,
    wanted_concurrency integer,
    host text,
    version text,
    committed_at bigint
);


--
-- Name: schedule_runs; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.schedule_runs (
    id text NOT NULL COLLATE pg_catalog."C",
    schedule_id text COLLATE pg_catalog."C",
    invocation_id text COLLATE pg_catalog."C",
    trigger_context json NOT NULL,
    action_kind text NOT NULL,
    action_args json NOT NULL,
    status text DEFAULT 'running'::text NOT NULL,
    exit_code integer,
    chain_parent_id text COLLATE pg_catalog."C",
    chain_depth integer DEFAULT 0 NOT NULL,
    fired_at double precision NOT NULL,
    ended_at double precision,
    error_detail text,
    created_at double precision NOT NULL,
    updated_at double precision,
    status_reason_code text,
    status_reason_summary text,
    status_evidence_refs json,
    queued_at double precision,
    leased_by text,
    lease_expires_at double precision,
    concurrency_key text,
    lease_attempts integer DEFAULT 0 NOT NULL,
    required_capabilities json,
    execution_target text,
    library_ref text,
    library_content_hash text,
    CONSTRAINT schedule_runs_lease_expires_at_check CHECK (((lease_expires_at >= ('-179769313486231570000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000'::numeric)::double precision) AND (lease_expires_at <= ('179769313486231570000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000'::numeric)::double precision))),
    CONSTRAINT schedule_runs_status_check CHECK ((status = ANY (ARRAY['queued'::text, 'waiting_dependency'::text, 'running'::text, 'retry_wait'::text, 'completed'::text, 'failed'::text, 'timed_out'::text, 'skipped'::text, 'cancelled'::text])))
);


--
-- Name: schedules; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.schedules (
    id text NOT NULL COLLATE pg_catalog."C"
);


--
-- Name: schema_meta; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.schema_meta (
    key text NOT NULL,
    value text NOT NULL
);


--
-- Name: status_transitions; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.status_transitions (
    id text NOT NULL COLLATE pg_catalog."C",
    entity_type text NOT NULL,
    entity_id text NOT NULL COLLATE pg_catalog."C",
    previous_status text,
    status text NOT NULL,
    reason_code text NOT NULL,
    reason_summary text,
    evidence_refs json,
    source text NOT NULL,
    actor text,
    created_at double precision NOT NULL,
    metadata json
);


--
-- Name: workers; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.workers (
    worker_id text NOT NULL COLLATE pg_catalog."C",
    advertised_capabilities json DEFAULT '[]'::json NOT NULL,
    execution_targets json DEFAULT '[]'::json NOT NULL,
    last_heartbeat_at double precision NOT NULL,
    leased_run_id text COLLATE pg_catalog."C"
);


--
-- Data for Name: __diesel_schema_migrations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.__diesel_schema_migrations (version, run_on) FROM stdin;
000-leasehold-0.2	2026-12-25 08:02:09.437901
\.


--
-- Data for Name: dispatch_outbox; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.dispatch_outbox (id, kind, deliver_to, payload, dedup_key, status, attempt, max_attempts, next_attempt_at, ack_required, ack_token, session_id, schedule_run_id, last_error, created_at, expires_at, updated_at) FROM stdin;
01a2ac38bf8074868435abc7186a928c	leasehold.task_ended	command:tell	{"type": "leasehold.task_ended", "event": "01a2ac38bf8074868435abc7186a928c", "timestamp": "2026-12-25T08:02:09.920Z", "data": {"task_id": "366b32ca-be18-4a5e-a0f1-fbfbcb45e7cd", "kind": "command", "status": "failed", "reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "created_at": 1798185729.8924885, "ended_at": 1798185729.9200003, "run_id": "366b32ca-be18-4a5e-a0f1-fbfbcb45e7cd"}}	leasehold.task_ended:366b32ca-be18-4a5e-a0f1-fbfbcb45e7cd	delivered	1	12	11798185744.950005	0	\N	\N	366b32ca-be18-4a5e-a0f1-fbfbcb45e7cd	\N	1798185729.9200003	\N	1798185729.9593601
01a2ac38bf957282a1d216c5a560db54	leasehold.task_ended	command:false	{"type": "leasehold.task_ended", "event": "01a2ac38bf957282a1d216c5a560db54", "timestamp": "2026-12-25T08:02:09.941Z", "data": {"task_id": "20260f5f-0461-4a09-a248-6be2f535468a", "kind": "command", "status": "completed", "reason_code": "run.completed.ok", "exit_code": 0, "attempts": 1, "created_at": 1798185729.9191, "ended_at": 1798185729.9416296, "run_id": "20260f5f-0461-4a09-a248-6be2f535468a"}}	leasehold.task_ended:20260f5f-0461-4a09-a248-6be2f535468a	dead_letter	1	1	11798185744.95188	0	\N	\N	20260f5f-0461-4a09-a248-6be2f535468a	exit code 1	1798185729.9416296	\N	1798185729.960778
\.


--
-- Data for Name: invocations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.invocations (id) FROM stdin;
\.


--
-- Data for Name: leasehold_agent_runs; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_agent_runs (task_id, attempt, ended_at, format, session, answer, denied, check_output, is_cut_short) FROM stdin;
d61f06e0-7188-4e97-b63a-b174d78abd6a	1	1798185730.215974	claude	894c178f-0ef8-4ab0-9469-a923df4fdecc	The work is done.\n\n- first finding\n- second finding	[]	\N	0
\.


--
-- Data for Name: leasehold_attempts; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_attempts (task_id, attempt, owner, ended_at, ended_by, exit_code, signal, core_dumped, user_seconds, system_seconds, max_rss_kib, leftovers, input_tokens, output_tokens, cost_usd) FROM stdin;
2744f892-7efb-429e-be5f-c9962f6a80e9	1	47ab0e6e:14f3b825	1798185729.82922	task	0	\N	0	0.000758	0	9024	0	\N	\N	\N
c00eef6d-49bd-4aad-84dc-be568adfa74b	1	47ab0e6e:14f3b825	1798185729.8605266	task	0	\N	0	0.000791	0	9024	0	\N	\N	\N
00db7315-141b-4b87-a682-95a1c1e77f4b	1	47ab0e6e:14f3b825	1798185729.8866773	task	0	\N	0	0.000777	0	9024	0	\N	\N	\N
366b32ca-be18-4a5e-a0f1-fbfbcb45e7cd	1	47ab0e6e:14f3b825	1798185729.9200003	task	7	\N	0	0.001192	0	9024	0	\N	\N	\N
20260f5f-0461-4a09-a248-6be2f535468a	1	47ab0e6e:14f3b825	1798185729.9416296	task	0	\N	0	0.000905	0	9020	0	\N	\N	\N
6bfe2916-dc9d-4811-a12b-a17eb47e216b	1	47ab0e6e:14f3b825	1798185729.985543	task	\N	9	0	0.000783	0	9024	0	\N	\N	\N
a02ac92d-3a70-4602-8833-a3e42d73be5f	1	47ab0e6e:14f3b825	1798185730.012684	task	1	\N	0	0.000802	0	9024	0	\N	\N	\N
a02ac92d-3a70-4602-8833-a3e42d73be5f	2	47ab0e6e:14f3b825	1798185730.0459447	task	1	\N	0	0	0.000838	9020	0	\N	\N	\N
fd790b22-6e54-4aef-aa81-3bf4042b9875	1	47ab0e6e:14f3b825	1798185730.094256	task	0	\N	0	0.006475	0.000688	34956	0	\N	\N	\N
a02ac92d-3a70-4602-8833-a3e42d73be5f	3	47ab0e6e:14f3b825	1798185730.101962	task	1	\N	0	0.000843	0	9024	0	\N	\N	\N
ea374e36-ee10-4dc4-95c5-7b7ec52735ed	1	47ab0e6e:14f3b825	1798185730.1389642	timeout	\N	15	0	0.001362	0	9020	1	\N	\N	\N
c10ca158-6c16-4016-965a-f81238d8a49e	1	47ab0e6e:14f3b825	1798185730.1994739	task	1	\N	0	0.004023	0.005758	34880	0	\N	\N	\N
d61f06e0-7188-4e97-b63a-b174d78abd6a	1	47ab0e6e:14f3b825	1798185730.2177484	task	0	\N	0	0.005587	0.002447	9020	0	3000	300	0.018
dd01c515-be06-4a7b-95f9-2b4a029b9eab	1	47ab0e6e:14f3b825	1798185731.345055	task	\N	9	0	0.000838	0	9024	0	\N	\N	\N
cc2e1c37-f95d-490b-8ff2-782c76c51033	1	47ab0e6e:14f3b825	1798185731.4102337	task	1	\N	0	0.000843	0	9024	0	\N	\N	\N
\.


--
-- Data for Name: leasehold_conversations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_conversations (id, session, host, directory, input_tokens, output_tokens, cost_usd) FROM stdin;
d61f06e0-7188-4e97-b63a-b174d78abd6a	894c178f-0ef8-4ab0-9469-a923df4fdecc	47ab0e6e	/fixture	3000	300	0.018
\.


--
-- Data for Name: leasehold_dependencies; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_dependencies (task_id, after_id, must_complete, ended_as) FROM stdin;
968d25a8-3a6b-4567-a070-22bf533137e7	a613ee0f-6135-4703-90a8-e7ffbf9b963e	1	\N
\.


--
-- Data for Name: leasehold_dispatch_keys; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_dispatch_keys (dispatch_id, key, content_hash, transition_id, previous_status, status, created_at) FROM stdin;
\.


--
-- Data for Name: leasehold_event_transitions; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_event_transitions (transition_id, previous_status, status, reason_code, source, actor, created_at) FROM stdin;
\.


--
-- Data for Name: leasehold_events; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_events (number, stamp, created_at, task_id, status, transition_id) FROM stdin;
1	1505	1798185729.5029907	f976f5c5-5deb-4920-9418-e58aca1b697b	queued	\N
2	1507	1798185729.5424626	f976f5c5-5deb-4920-9418-e58aca1b697b	\N	01a2ac38be06740ea4b848cdcc77d295
3	1508	1798185729.5592828	f976f5c5-5deb-4920-9418-e58aca1b697b	\N	01a2ac38be17706c983e9be4d6d234b7
4	1514	1798185729.8114216	2744f892-7efb-429e-be5f-c9962f6a80e9	queued	\N
5	1515	1798185729.8190036	2744f892-7efb-429e-be5f-c9962f6a80e9	\N	01a2ac38bf1b7523b4157f125cdf867b
6	1516	1798185729.82922	2744f892-7efb-429e-be5f-c9962f6a80e9	\N	01a2ac38bf25720b9d0ae3c35917fdf9
7	1517	1798185729.8410962	c00eef6d-49bd-4aad-84dc-be568adfa74b	queued	\N
8	1518	1798185729.8493996	c00eef6d-49bd-4aad-84dc-be568adfa74b	\N	01a2ac38bf39748f8db8cc453a0d0119
9	1519	1798185729.8605266	c00eef6d-49bd-4aad-84dc-be568adfa74b	\N	01a2ac38bf447435ba76f6c1cc3d5668
10	1520	1798185729.864507	00db7315-141b-4b87-a682-95a1c1e77f4b	queued	\N
11	1521	1798185729.8753712	00db7315-141b-4b87-a682-95a1c1e77f4b	\N	01a2ac38bf5376b7bdb2704066c948c7
12	1522	1798185729.8866773	00db7315-141b-4b87-a682-95a1c1e77f4b	\N	01a2ac38bf5e763c979b225a3c9c8d9a
13	1523	1798185729.8924885	366b32ca-be18-4a5e-a0f1-fbfbcb45e7cd	queued	\N
14	1524	1798185729.9016495	366b32ca-be18-4a5e-a0f1-fbfbcb45e7cd	\N	01a2ac38bf6d75b4b9b3b5d8ca30ca3d
15	1525	1798185729.9191	20260f5f-0461-4a09-a248-6be2f535468a	queued	\N
16	1526	1798185729.9200003	366b32ca-be18-4a5e-a0f1-fbfbcb45e7cd	\N	01a2ac38bf8074868435abc7186a928c
17	1527	1798185729.9276288	20260f5f-0461-4a09-a248-6be2f535468a	\N	01a2ac38bf877760b4dd48b7aaf02823
18	1528	1798185729.9416296	20260f5f-0461-4a09-a248-6be2f535468a	\N	01a2ac38bf957282a1d216c5a560db54
19	1531	1798185729.954377	6bfe2916-dc9d-4811-a12b-a17eb47e216b	queued	\N
20	1534	1798185729.970924	6bfe2916-dc9d-4811-a12b-a17eb47e216b	\N	01a2ac38bfb275528fa7fd55881aa4c0
21	1535	1798185729.985543	6bfe2916-dc9d-4811-a12b-a17eb47e216b	\N	01a2ac38bfc177f3bfb692e8498a017c
22	1536	1798185729.9912448	a02ac92d-3a70-4602-8833-a3e42d73be5f	queued	\N
23	1537	1798185730.0002449	a02ac92d-3a70-4602-8833-a3e42d73be5f	\N	01a2ac38bfd07352b8b3f4abb00c9e8b
24	1538	1798185730.012684	a02ac92d-3a70-4602-8833-a3e42d73be5f	\N	01a2ac38bfdc76ce8ba504e17eb15da7
25	1540	1798185730.0249827	a02ac92d-3a70-4602-8833-a3e42d73be5f	\N	01a2ac38bfe870ff89275d1562f7b1d7
26	1540	1798185730.0231144	ea374e36-ee10-4dc4-95c5-7b7ec52735ed	queued	\N
27	1541	1798185730.0311632	ea374e36-ee10-4dc4-95c5-7b7ec52735ed	\N	01a2ac38bfef75918786ac9391b070af
28	1541	1798185730.0311239	a02ac92d-3a70-4602-8833-a3e42d73be5f	\N	01a2ac38bfef75918786ac924a553d9c
29	1542	1798185730.0459447	a02ac92d-3a70-4602-8833-a3e42d73be5f	\N	01a2ac38bffd77c5b614913cc42c8d74
30	1543	1798185730.0518434	fd790b22-6e54-4aef-aa81-3bf4042b9875	queued	\N
31	1544	1798185730.0635395	fd790b22-6e54-4aef-aa81-3bf4042b9875	\N	01a2ac38c00f7484846331f29393d9d9
32	1545	1798185730.0695493	a02ac92d-3a70-4602-8833-a3e42d73be5f	\N	01a2ac38c01575a98065e800e5258707
33	1546	1798185730.0782166	4456b0a7-26eb-4a8c-9c57-d4c5f9e49ced	queued	\N
34	1547	1798185730.0809736	a02ac92d-3a70-4602-8833-a3e42d73be5f	\N	01a2ac38c020761cb3e50cd8eea88741
35	1549	1798185730.094256	fd790b22-6e54-4aef-aa81-3bf4042b9875	\N	01a2ac38c02e748ba5515a9bf41e3e47
36	1550	1798185730.101962	a02ac92d-3a70-4602-8833-a3e42d73be5f	\N	01a2ac38c0357489a7e1da4b58c93943
37	1551	1798185730.1113596	6a504260-d7cf-4e82-9e46-7f309766af02	queued	\N
38	1553	1798185730.1389642	ea374e36-ee10-4dc4-95c5-7b7ec52735ed	\N	01a2ac38c05a7460b8965b601559ae5a
39	1552	1798185730.1360316	c10ca158-6c16-4016-965a-f81238d8a49e	queued	\N
40	1554	1798185730.1456842	c10ca158-6c16-4016-965a-f81238d8a49e	\N	01a2ac38c061702da1d56f005dbd4196
41	1557	1798185730.1719158	d61f06e0-7188-4e97-b63a-b174d78abd6a	queued	\N
42	1559	1798185730.1847754	d61f06e0-7188-4e97-b63a-b174d78abd6a	\N	01a2ac38c088765e8ec88ac0dbdd3f1a
43	1561	1798185730.1994739	c10ca158-6c16-4016-965a-f81238d8a49e	\N	01a2ac38c0977114a8292deabffffa47
44	1562	1798185730.2177484	d61f06e0-7188-4e97-b63a-b174d78abd6a	\N	01a2ac38c0a970009d4d6af6c1055797
45	1563	1798185730.2279413	6a504260-d7cf-4e82-9e46-7f309766af02	\N	01a2ac38c0b3718e8269eb0f11931d7f
46	1564	1798185731.0725486	4456b0a7-26eb-4a8c-9c57-d4c5f9e49ced	\N	01a2ac38c4007050a74866dba9c89c5a
47	1565	1798185731.3230813	dd01c515-be06-4a7b-95f9-2b4a029b9eab	queued	\N
48	1566	1798185731.334575	dd01c515-be06-4a7b-95f9-2b4a029b9eab	\N	01a2ac38c50677d399d96fd129eb3e15
49	1567	1798185731.345055	dd01c515-be06-4a7b-95f9-2b4a029b9eab	\N	01a2ac38c511728690188b0b8f86324c
50	1568	1798185731.3897834	cc2e1c37-f95d-490b-8ff2-782c76c51033	queued	\N
51	1569	1798185731.4009147	cc2e1c37-f95d-490b-8ff2-782c76c51033	\N	01a2ac38c5487210a6fe75b87d56334f
52	1570	1798185731.4102337	cc2e1c37-f95d-490b-8ff2-782c76c51033	\N	01a2ac38c5527425b4bf70d22bd7cdc5
53	1571	1798185731.4571939	5064d6ec-ea2f-4d74-ba8b-b3ac11b8b921	queued	\N
54	1572	1798185731.4651418	5064d6ec-ea2f-4d74-ba8b-b3ac11b8b921	\N	01a2ac38c58975189b5c406cbd882991
55	1573	1798185731.5389664	93d70d74-a918-4e43-a9c6-36f3c8d7c304	queued	\N
56	1573	1798185731.5389664	93d70d74-a918-4e43-a9c6-36f3c8d7c304	\N	01a2ac38c5d276e2a4619f3dfb649dd1
57	1574	1798185731.5627656	520f185c-b9ce-4d9b-97f9-e7995d8e9149	queued	\N
58	1575	1798185731.5844553	007c504d-4af4-4545-99fb-75841448c000	queued	\N
59	1576	1798185731.6083302	a613ee0f-6135-4703-90a8-e7ffbf9b963e	queued	\N
60	1577	1798185731.6322162	968d25a8-3a6b-4567-a070-22bf533137e7	queued	\N
61	1577	1798185731.6322162	968d25a8-3a6b-4567-a070-22bf533137e7	\N	01a2ac38c63070b1be5c56960d7d394c
\.


--
-- Data for Name: leasehold_keys; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_keys (key, payload_hash, task_id, created_at) FROM stdin;
gone:1	1d36b34a046fa389714a23006eb24618998ee91d857642d995a1d771445919ec	f976f5c5-5deb-4920-9418-e58aca1b697b	1798185729.5029907
nightly:1	522bc436ddaf7d56839b145a7355c5ac8d4b2dbaf69b73211d3579d20b016153	2744f892-7efb-429e-be5f-c9962f6a80e9	1798185729.8114216
\.


--
-- Data for Name: leasehold_limits; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_limits (name, slots, closed_until, reason) FROM stdin;
account	1	\N	\N
claude	\N	\N	\N
\.


--
-- Data for Name: leasehold_meta; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_meta (key, value) FROM stdin;
store_id	459034fa0323478e852a2c5362c7777f
created_at	1798185729
\.


--
-- Data for Name: leasehold_migrations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_migrations (version, run_on) FROM stdin;
20261217000001	2026-12-25 08:02:09.437901
20261217000002	2026-12-25 08:02:09.437901
20261217000003	2026-12-25 08:02:09.437901
20261223000004	2026-12-25 08:02:09.437901
20261223000005	2026-12-25 08:02:09.437901
20261224000006	2026-12-25 08:02:09.437901
20261225000007	2026-12-25 08:02:09.437901
20261225000008	2026-12-25 08:02:09.437901
\.


--
-- Data for Name: leasehold_outputs; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_outputs (task_id, attempt, host, stdout, stderr) FROM stdin;
2744f892-7efb-429e-be5f-c9962f6a80e9	1	host-a	\\x68656c6c6f0a	\\x
d61f06e0-7188-4e97-b63a-b174d78abd6a	1	host-a	\\x7b2274797065223a2273797374656d222c2273756274797065223a22696e6974222c22637764223a222f70726f6a656374222c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c226d63705f73657276657273223a5b5d2c226d6f64656c223a22636c617564652d6f7075732d352d36222c227065726d697373696f6e4d6f6465223a226163636570744564697473222c226170694b6579536f75726365223a22414e5448524f5049435f4150495f4b4559222c22636c617564655f636f64655f76657273696f6e223a22322e312e333538227d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f363634393232643236333730222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a22746f6f6c5f757365222c226964223a22746f6f6c755f363634393232643236333730222c226e616d65223a225772697465222c22696e707574223a7b2266696c655f70617468223a22612e747874222c22636f6e74656e74223a2268656c6c6f5c6e227d7d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2266666439356565642d643032312d346337642d396439342d313539653533303530386630222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3234355a227d0a7b2274797065223a2275736572222c226d657373616765223a7b22726f6c65223a2275736572222c22636f6e74656e74223a5b7b22746f6f6c5f7573655f6964223a22746f6f6c755f363634393232643236333730222c2274797065223a22746f6f6c5f726573756c74222c22636f6e74656e74223a2246696c652063726561746564207375636365737366756c6c792061743a20612e747874202866696c652073746174652069732063757272656e7420696e20796f757220636f6e7465787420e28094206e6f206e65656420746f2052656164206974206261636b29227d5d7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2238363139356534362d633332392d346136662d626536312d353734383261316136333233222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3239375a222c22746f6f6c5f7573655f726573756c74223a7b2274797065223a22637265617465222c2266696c6550617468223a22612e747874222c22636f6e74656e74223a2268656c6c6f5c6e222c22737472756374757265645061746368223a5b5d2c226f726967696e616c46696c65223a6e756c6c2c22757365724d6f646966696564223a66616c73657d2c22746f6f6c5f726573756c745f6d657461223a5b7b226964223a22746f6f6c755f363634393232643236333730222c2277726974655f6b696e64223a22637265617465222c227065726d697373696f6e5f6465636973696f6e223a7b226465636973696f6e223a22616363657074222c22736f75726365223a22636f6e666967222c22726561736f6e5f74797065223a226d6f6465227d7d5d7d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f386535373833376566376163222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a22746f6f6c5f757365222c226964223a22746f6f6c755f386535373833376566376163222c226e616d65223a2242617368222c22696e707574223a7b22636f6d6d616e64223a22707974686f6e33202d63205c226f70656e285c5c5c22622e7478745c5c5c222c5c5c5c22775c5c5c22295c22227d7d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2232343234306362622d303439662d343131622d396639322d386533376234323065333032222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3333355a227d0a7b2274797065223a2275736572222c226d657373616765223a7b22726f6c65223a2275736572222c22636f6e74656e74223a5b7b22746f6f6c5f7573655f6964223a22746f6f6c755f386535373833376566376163222c2274797065223a22746f6f6c5f726573756c74222c22636f6e74656e74223a22284261736820636f6d706c657465642077697468206e6f206f757470757429222c2269735f6572726f72223a66616c73657d5d7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2265373230313039372d366637362d346164332d393437632d303130363062366538363766222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3534305a222c22746f6f6c5f7573655f726573756c74223a7b227374646f7574223a22222c22737464657272223a22222c22696e746572727570746564223a66616c73652c226973496d616765223a66616c73652c226e6f4f75747075744578706563746564223a66616c73657d2c22746f6f6c5f726573756c745f6d657461223a5b7b226964223a22746f6f6c755f386535373833376566376163222c227065726d697373696f6e5f6465636973696f6e223a7b226465636973696f6e223a22616363657074222c22736f75726365223a22636f6e666967222c22726561736f6e5f74797065223a2272756c65227d7d5d7d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f313632356434626334643030222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a2274657874222c2274657874223a2254686520776f726b20697320646f6e652e5c6e5c6e2d2066697273742066696e64696e675c6e2d207365636f6e642066696e64696e67227d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2263623961356330392d306237642d343362392d613736332d313964643930376436643238222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3537355a227d0a7b226475726174696f6e5f6170695f6d73223a37322c2273746f705f726561736f6e223a22656e645f7475726e222c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c22746f74616c5f636f73745f757364223a302e3031383030303030303030303030303030322c227573616765223a7b22696e7075745f746f6b656e73223a333030302c2263616368655f6372656174696f6e5f696e7075745f746f6b656e73223a302c2263616368655f726561645f696e7075745f746f6b656e73223a302c226f75747075745f746f6b656e73223a3330302c226f75747075745f746f6b656e735f64657461696c73223a7b227468696e6b696e675f746f6b656e73223a307d2c227365727665725f746f6f6c5f757365223a7b227765625f7365617263685f7265717565737473223a302c227765625f66657463685f7265717565737473223a307d2c22736572766963655f74696572223a227374616e64617264222c2263616368655f6372656174696f6e223a7b22657068656d6572616c5f31685f696e7075745f746f6b656e73223a302c22657068656d6572616c5f356d5f696e7075745f746f6b656e73223a307d2c22696e666572656e63655f67656f223a22222c22697465726174696f6e73223a5b5d2c227370656564223a227374616e64617264222c2266616c6c6261636b5f637265646974223a6e756c6c7d2c226d6f64656c5573616765223a7b22636c617564652d6f7075732d352d36223a7b22696e707574546f6b656e73223a333030302c226f7574707574546f6b656e73223a3330302c22636163686552656164496e707574546f6b656e73223a302c2263616368654372656174696f6e496e707574546f6b656e73223a302c227765625365617263685265717565737473223a302c22636f7374555344223a302e3031383030303030303030303030303030322c22636f6e7465787457696e646f77223a313030303030302c226d61784f7574707574546f6b656e73223a3132383030302c227468696e6b696e67546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c356d496e707574546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c3168496e707574546f6b656e73223a302c2263616e6f6e6963616c4d6f64656c223a22636c617564652d6f7075732d352d36222c2270726f7669646572223a2266697273745061727479222c22636f73744261736973223a226c697374227d7d2c227065726d697373696f6e5f64656e69616c73223a5b5d2c227465726d696e616c5f726561736f6e223a22636f6d706c65746564222c22666173745f6d6f64655f7374617465223a226f6666222c22666173745f6d6f64655f64697361626c65645f726561736f6e223a2273646b5f6f70745f696e5f7265717569726564222c227375626167656e745f7374617473223a7b22737061776e6564223a302c22726571756573746564223a7b226261636b67726f756e64223a302c22666f726567726f756e64223a302c22756e736574223a307d2c22737461727465645f696e5f6261636b67726f756e64223a302c226d61785f6465707468223a302c22737061776e65645f62795f7375626167656e7473223a302c22636f6d706c65746564223a302c226661696c6564223a302c226b696c6c6564223a7b22706172656e74223a302c2275736572223a302c2273797374656d223a307d2c2272656675736564223a7b2264657074685f6c696d6974223a302c22636f6e63757272656e63795f6c696d6974223a302c22627564676574223a307d2c2262795f74797065223a7b7d7d2c227361666574795f73746f7073223a302c2269735f6572726f72223a66616c73652c226e756d5f7475726e73223a332c2273756274797065223a2273756363657373222c226170695f6572726f725f737461747573223a6e756c6c2c22726573756c74223a2254686520776f726b20697320646f6e652e5c6e5c6e2d2066697273742066696e64696e675c6e2d207365636f6e642066696e64696e67222c22747466745f6d73223a3138362c2274797065223a22726573756c74222c226475726174696f6e5f6d73223a3532352c2275756964223a2265333835363337312d326163622d346261332d386536612d656331643033373335613831222c22747466745f73747265616d5f6d73223a3138352c2274696d655f746f5f726571756573745f6d73223a3137342c2266697273745f636f6e74656e745f6672616d655f6d73223a3138352c227175657565645f7475726e5f636f756e74223a302c22726573756c745f696e646578223a302c226d6f64656c5f75736167655f73696e63655f6c6173745f726573756c74223a7b22636c617564652d6f7075732d352d36223a7b22696e707574546f6b656e73223a333030302c226f7574707574546f6b656e73223a3330302c22636163686552656164496e707574546f6b656e73223a302c2263616368654372656174696f6e496e707574546f6b656e73223a302c227765625365617263685265717565737473223a302c22636f7374555344223a302e3031383030303030303030303030303030322c22636f6e7465787457696e646f77223a313030303030302c226d61784f7574707574546f6b656e73223a3132383030302c227468696e6b696e67546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c356d496e707574546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c3168496e707574546f6b656e73223a302c2263616e6f6e6963616c4d6f64656c223a22636c617564652d6f7075732d352d36222c2270726f7669646572223a2266697273745061727479222c22636f73744261736973223a226c697374227d7d2c227772697474656e5f6174223a22323032362d31322d32355430303a30353a31332e3539315a227d0a	\\x
\.


--
-- Data for Name: leasehold_pauses; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_pauses (scope, value, since, source, actor, reason) FROM stdin;
kind	agent	1798185729.712971	operator	0	\N
\.


--
-- Data for Name: leasehold_replies; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_replies (task_id, conversation) FROM stdin;
\.


--
-- Data for Name: leasehold_schedules; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_schedules (name, cron, zone, catch_up, jitter, overlap, task, variables, stdin, created_at, next_at, paused_at, fired_at, last_task_id, note) FROM stdin;
nightly	0 2 * * *	UTC	3600	0	skip	{"spec": {"action_kind": "command", "args": {"action_command": "true"}, "execution_target": "host", "required_capabilities": ["leasehold"], "concurrency_key": null, "library_ref": null, "library_content_hash": null}, "settings": {"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}}, "name": "nightly", "priority": 0}	\N	\N	1798185729.7590592	1798250400	1798185729.7888112	\N	\N	\N
\.


--
-- Data for Name: leasehold_steps; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_steps (task_id, step, name, kind, attempt, begun_at, ended_at, exit_code, problem) FROM stdin;
fd790b22-6e54-4aef-aa81-3bf4042b9875	1001	\N	check	1	1798185730.0810976	1798185730.0810976	1	the check "false" ended with exit code 1
c10ca158-6c16-4016-965a-f81238d8a49e	1	\N	command	1	1798185730.1614242	1798185730.17293	0	\N
c10ca158-6c16-4016-965a-f81238d8a49e	2	\N	command	1	1798185730.172944	1798185730.1816154	1	\N
\.


--
-- Data for Name: leasehold_tasks; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_tasks (task_id, settings, variables, stdin, cancel_requested_at, cancel_source, cancel_actor, lease_expiries, failures, wake_at, expires_at, name, named_at, home, home_until) FROM stdin;
c00eef6d-49bd-4aad-84dc-be568adfa74b	{}	\N	\N	\N	\N	\N	0	0	\N	\N	build	1798185729.8410962	\N	\N
00db7315-141b-4b87-a682-95a1c1e77f4b	{"env": {"COLOUR": "***"}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N
366b32ca-be18-4a5e-a0f1-fbfbcb45e7cd	{"notify": {"to": "command:tell", "attempts": 12}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N
20260f5f-0461-4a09-a248-6be2f535468a	{"notify": {"to": "command:false", "attempts": 1}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N
ea374e36-ee10-4dc4-95c5-7b7ec52735ed	{"timeout": 0.1}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N
fd790b22-6e54-4aef-aa81-3bf4042b9875	{"contract": {"check": {"argv": ["false"], "timeout": 60.0}}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N
a02ac92d-3a70-4602-8833-a3e42d73be5f	{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0}}	\N	\N	\N	\N	\N	0	3	\N	\N	\N	\N	\N	\N
d61f06e0-7188-4e97-b63a-b174d78abd6a	{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit"}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N
4456b0a7-26eb-4a8c-9c57-d4c5f9e49ced	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N
cc2e1c37-f95d-490b-8ff2-782c76c51033	{"retry": {"max_failures": 2, "base": 25920000.0, "cap": 25920000.0}}	\N	\N	\N	\N	\N	0	1	1802624833.4950845	\N	\N	\N	\N	\N
93d70d74-a918-4e43-a9c6-36f3c8d7c304	{}	\N	\N	\N	\N	\N	0	0	2662099331.5301847	\N	\N	\N	\N	\N
a613ee0f-6135-4703-90a8-e7ffbf9b963e	{"env": {"COLOUR": "***"}, "timeout": 3600.0}	{"COLOUR": "blue"}	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N
968d25a8-3a6b-4567-a070-22bf533137e7	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N
\.


--
-- Data for Name: leasehold_transition_keys; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_transition_keys (task_id, key, content_hash, transition_id, event_id, previous_status, status, created_at) FROM stdin;
\.


--
-- Data for Name: leasehold_workers; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_workers (worker_id, kinds, commands, lease_ttl, machine, trouble, left_at, concurrency, wanted_concurrency, host, version, committed_at) FROM stdin;
47ab0e6e:14f3b825	["claude", "command", "workflow"]	["claude", "false", "sh", "sleep", "tell", "true"]	10	boot-a:fe00:10167023	\N	\N	4	\N	host-a	0.2.0 (a5a94a4)	1798185685
\.


--
-- Data for Name: schedule_runs; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.schedule_runs (id, schedule_id, invocation_id, trigger_context, action_kind, action_args, status, exit_code, chain_parent_id, chain_depth, fired_at, ended_at, error_detail, created_at, updated_at, status_reason_code, status_reason_summary, status_evidence_refs, queued_at, leased_by, lease_expires_at, concurrency_key, lease_attempts, required_capabilities, execution_target, library_ref, library_content_hash) FROM stdin;
2744f892-7efb-429e-be5f-c9962f6a80e9	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo hello"]}	completed	0	\N	0	1798185729.8114216	1798185729.82922	\N	1798185729.8114216	1798185729.82922	run.completed.ok	task execution completed	[]	11798185729.811422	47ab0e6e:14f3b825	1798185739.820411	\N	1	["leasehold"]	host	\N	\N
c00eef6d-49bd-4aad-84dc-be568adfa74b	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1798185729.8410962	1798185729.8605266	\N	1798185729.8410962	1798185729.8605266	run.completed.ok	task execution completed	[]	11798185729.841097	47ab0e6e:14f3b825	1798185739.851264	\N	1	["limit:account"]	host	\N	\N
00db7315-141b-4b87-a682-95a1c1e77f4b	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1798185729.864507	1798185729.8866773	\N	1798185729.864507	1798185729.8866773	run.completed.ok	task execution completed	[]	11798185729.864508	47ab0e6e:14f3b825	1798185739.876806	\N	1	["leasehold"]	host	\N	\N
366b32ca-be18-4a5e-a0f1-fbfbcb45e7cd	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "exit 7"]}	failed	7	\N	0	1798185729.8924885	1798185729.9200003	exit code 7	1798185729.8924885	1798185729.9200003	run.failed.exit_nonzero	exit code 7	[]	11798185729.892488	47ab0e6e:14f3b825	1798185739.90241	\N	1	["leasehold"]	host	\N	\N
20260f5f-0461-4a09-a248-6be2f535468a	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1798185729.9191	1798185729.9416296	\N	1798185729.9191	1798185729.9416296	run.completed.ok	task execution completed	[]	11798185729.9191	47ab0e6e:14f3b825	1798185739.931107	\N	1	["leasehold"]	host	\N	\N
6bfe2916-dc9d-4811-a12b-a17eb47e216b	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}	failed	-9	\N	0	1798185729.954377	1798185729.985543	exit code -9	1798185729.954377	1798185729.985543	run.failed.exit_nonzero	exit code -9	[]	11798185729.954376	47ab0e6e:14f3b825	1798185739.971608	\N	1	["leasehold"]	host	\N	\N
fd790b22-6e54-4aef-aa81-3bf4042b9875	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	failed	0	\N	0	1798185730.0518434	1798185730.094256	exit code 0, but the contract is not met: the check "false" ended with exit code 1\nexit code 1	1798185730.0518434	1798185730.094256	run.failed.contract_unmet	exit code 0, but the contract is not met: the check "false" ended with exit code 1	[]	11798185730.051844	47ab0e6e:14f3b825	1798185740.064107	\N	1	["leasehold"]	host	\N	\N
a02ac92d-3a70-4602-8833-a3e42d73be5f	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "false"]}	failed	1	\N	0	1798185729.9912448	1798185730.101962	exit code 1	1798185729.9912448	1798185730.101962	run.failed.exit_nonzero	exit code 1	[]	11798185729.991245	47ab0e6e:14f3b825	1798185740.082342	\N	3	["leasehold"]	host	\N	\N
ea374e36-ee10-4dc4-95c5-7b7ec52735ed	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "sleep 60"]}	timed_out	\N	\N	0	1798185730.0231144	1798185730.1389642	\N	1798185730.0231144	1798185730.1389642	run.timed_out.deadline	the task took longer than its 0.1 s	[]	11798185730.023115	47ab0e6e:14f3b825	1798185740.031718	\N	1	["leasehold"]	host	\N	\N
c10ca158-6c16-4016-965a-f81238d8a49e	\N	\N	{}	workflow	{"steps": [{"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "true"]}}, {"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "false"]}}]}	failed	1	\N	0	1798185730.1360316	1798185730.1994739	step 2: exit code 1	1798185730.1360316	1798185730.1994739	run.failed.exit_nonzero	step 2: exit code 1	[]	11798185730.136032	47ab0e6e:14f3b825	1798185740.146215	\N	1	["leasehold"]	host	\N	\N
d61f06e0-7188-4e97-b63a-b174d78abd6a	\N	\N	{}	claude	{"prompt": "hello"}	completed	0	\N	0	1798185730.1719158	1798185730.2177484	\N	1798185730.1719158	1798185730.2177484	run.completed.ok	task execution completed	[]	11798185730.171915	47ab0e6e:14f3b825	1798185740.18614	\N	1	["limit:claude", "leasehold:agents"]	host	\N	\N
6a504260-d7cf-4e82-9e46-7f309766af02	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	cancelled	\N	\N	0	1798185730.1113596	1798185730.2279413	\N	1798185730.1113596	1798185730.2279413	run.cancelled.orchestrator	task application cancelled before lease	[]	11798185730.111359	\N	\N	\N	0	["leasehold", "nobody"]	host	\N	\N
4456b0a7-26eb-4a8c-9c57-d4c5f9e49ced	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	skipped	\N	\N	0	1798185730.0782166	1798185731.0725486	\N	1798185730.0782166	1798185731.0725486	run.skipped.expired	nobody had started it by the time it was needed	[]	11798185730.078217	\N	\N	\N	0	["leasehold", "nobody"]	host	\N	\N
dd01c515-be06-4a7b-95f9-2b4a029b9eab	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}	failed	-9	6bfe2916-dc9d-4811-a12b-a17eb47e216b	1	1798185731.3230813	1798185731.345055	exit code -9	1798185731.3230813	1798185731.345055	run.failed.exit_nonzero	exit code -9	[]	11798185731.323082	47ab0e6e:14f3b825	1798185741.335161	\N	1	["leasehold"]	host	\N	\N
cc2e1c37-f95d-490b-8ff2-782c76c51033	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "false"]}	retry_wait	\N	\N	0	1798185731.3897834	\N	\N	1798185731.3897834	1798185731.4102337	run.retry_wait.backoff	failure 1 of 2 (exit code 1): next attempt in 4439102.1 s	[]	11798185731.389784	\N	\N	\N	1	["leasehold"]	host	\N	\N
5064d6ec-ea2f-4d74-ba8b-b3ac11b8b921	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "[ \\"$FIXTURE_ENDS\\" ] || { echo >started; sleep 60; }"]}	running	\N	\N	0	1798185731.4571939	\N	\N	1798185731.4571939	1798185731.4651418	run.started.ok	claimed by host worker 47ab0e6e:14f3b825	[]	11798185731.457193	47ab0e6e:14f3b825	1798185741.465689	\N	1	["leasehold"]	host	\N	\N
93d70d74-a918-4e43-a9c6-36f3c8d7c304	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	waiting_dependency	\N	\N	0	1798185731.5389664	\N	\N	1798185731.5389664	1798185731.5389664	run.waiting_dependency.not_before	it waits for its start time	[]	11798185731.538967	\N	\N	\N	0	["leasehold"]	host	\N	\N
520f185c-b9ce-4d9b-97f9-e7995d8e9149	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	queued	\N	\N	0	1798185731.5627656	\N	\N	1798185731.5627656	\N	\N	\N	\N	11798185731.562765	\N	\N	host-a:gpu-exclusive	0	["leasehold", "gpu-exclusive"]	host	\N	\N
007c504d-4af4-4545-99fb-75841448c000	\N	\N	{}	agent	{"action_prompt": "tidy up"}	queued	\N	\N	0	1798185731.5844553	\N	\N	1798185731.5844553	\N	\N	\N	\N	1798185731.5844553	\N	\N	\N	0	[]	host	\N	\N
a613ee0f-6135-4703-90a8-e7ffbf9b963e	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "[ \\"$COLOUR\\" = blue ]"]}	queued	\N	\N	0	1798185731.6083302	\N	\N	1798185731.6083302	\N	\N	\N	\N	11798185731.60833	\N	\N	\N	0	["leasehold"]	host	\N	\N
968d25a8-3a6b-4567-a070-22bf533137e7	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	waiting_dependency	\N	\N	0	1798185731.6322162	\N	\N	1798185731.6322162	1798185731.6322162	run.waiting_dependency.tasks	it waits for other tasks	[]	11798185731.632215	\N	\N	\N	0	["leasehold"]	host	\N	\N
\.


--
-- Data for Name: schedules; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.schedules (id) FROM stdin;
\.


--
-- Data for Name: schema_meta; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.schema_meta (key, value) FROM stdin;
version	4
lineage	lionagi
created_at	1798185729
\.


--
-- Data for Name: status_transitions; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, reason_summary, evidence_refs, source, actor, created_at, metadata) FROM stdin;
01a2ac38be06740ea4b848cdcc77d295	schedule_run	f976f5c5-5deb-4920-9418-e58aca1b697b	queued	running	run.started.ok	claimed by host worker 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185729.5424626	{}
01a2ac38be17706c983e9be4d6d234b7	schedule_run	f976f5c5-5deb-4920-9418-e58aca1b697b	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798185729.5592828	{}
01a2ac38bf1b7523b4157f125cdf867b	schedule_run	2744f892-7efb-429e-be5f-c9962f6a80e9	queued	running	run.started.ok	claimed by host worker 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185729.8190036	{}
01a2ac38bf25720b9d0ae3c35917fdf9	schedule_run	2744f892-7efb-429e-be5f-c9962f6a80e9	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798185729.82922	{}
01a2ac38bf39748f8db8cc453a0d0119	schedule_run	c00eef6d-49bd-4aad-84dc-be568adfa74b	queued	running	run.started.ok	claimed by host worker 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185729.8493996	{}
01a2ac38bf447435ba76f6c1cc3d5668	schedule_run	c00eef6d-49bd-4aad-84dc-be568adfa74b	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798185729.8605266	{}
01a2ac38bf5376b7bdb2704066c948c7	schedule_run	00db7315-141b-4b87-a682-95a1c1e77f4b	queued	running	run.started.ok	claimed by host worker 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185729.8753712	{}
01a2ac38bf5e763c979b225a3c9c8d9a	schedule_run	00db7315-141b-4b87-a682-95a1c1e77f4b	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798185729.8866773	{}
01a2ac38bf6d75b4b9b3b5d8ca30ca3d	schedule_run	366b32ca-be18-4a5e-a0f1-fbfbcb45e7cd	queued	running	run.started.ok	claimed by host worker 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185729.9016495	{}
01a2ac38bf8074868435abc7186a928c	schedule_run	366b32ca-be18-4a5e-a0f1-fbfbcb45e7cd	running	failed	run.failed.exit_nonzero	exit code 7	[]	system	task_worker	1798185729.9200003	{}
01a2ac38bf877760b4dd48b7aaf02823	schedule_run	20260f5f-0461-4a09-a248-6be2f535468a	queued	running	run.started.ok	claimed by host worker 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185729.9276288	{}
01a2ac38bf957282a1d216c5a560db54	schedule_run	20260f5f-0461-4a09-a248-6be2f535468a	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798185729.9416296	{}
01a2ac38bf9a732ba9e579ebda6751cb	dispatch	01a2ac38bf8074868435abc7186a928c	pending	delivering	dispatch.delivering.attempt	attempt 1 of 12 by 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185729.9468424	{}
01a2ac38bf9e70a4af817a5a1931464b	dispatch	01a2ac38bf957282a1d216c5a560db54	pending	delivering	dispatch.delivering.attempt	attempt 1 of 1 by 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185729.9506972	{}
01a2ac38bfa771299637300039ef00bb	dispatch	01a2ac38bf8074868435abc7186a928c	delivering	delivered	dispatch.delivered.transport_ok	the receiver has it	[]	system	47ab0e6e:14f3b825	1798185729.9593601	{}
01a2ac38bfa871459adb4e2158e901b2	dispatch	01a2ac38bf957282a1d216c5a560db54	delivering	dead_letter	dispatch.dead_letter.max_attempts	exit code 1	[]	system	47ab0e6e:14f3b825	1798185729.960778	{}
01a2ac38bfb275528fa7fd55881aa4c0	schedule_run	6bfe2916-dc9d-4811-a12b-a17eb47e216b	queued	running	run.started.ok	claimed by host worker 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185729.970924	{}
01a2ac38bfc177f3bfb692e8498a017c	schedule_run	6bfe2916-dc9d-4811-a12b-a17eb47e216b	running	failed	run.failed.exit_nonzero	exit code -9	[]	system	task_worker	1798185729.985543	{}
01a2ac38bfd07352b8b3f4abb00c9e8b	schedule_run	a02ac92d-3a70-4602-8833-a3e42d73be5f	queued	running	run.started.ok	claimed by host worker 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185730.0002449	{}
01a2ac38bfdc76ce8ba504e17eb15da7	schedule_run	a02ac92d-3a70-4602-8833-a3e42d73be5f	running	retry_wait	run.retry_wait.backoff	failure 1 of 3 (exit code 1): next attempt in 0.0 s	[]	system	task_worker	1798185730.012684	{}
01a2ac38bfe870ff89275d1562f7b1d7	schedule_run	a02ac92d-3a70-4602-8833-a3e42d73be5f	retry_wait	queued	run.queued.retry_due	its pause is over	[]	system	task_worker	1798185730.0249827	{}
01a2ac38bfef75918786ac9391b070af	schedule_run	ea374e36-ee10-4dc4-95c5-7b7ec52735ed	queued	running	run.started.ok	claimed by host worker 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185730.0311632	{}
01a2ac38bfef75918786ac924a553d9c	schedule_run	a02ac92d-3a70-4602-8833-a3e42d73be5f	queued	running	run.started.ok	claimed by host worker 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185730.0311239	{}
01a2ac38bffd77c5b614913cc42c8d74	schedule_run	a02ac92d-3a70-4602-8833-a3e42d73be5f	running	retry_wait	run.retry_wait.backoff	failure 2 of 3 (exit code 1): next attempt in 0.0 s	[]	system	task_worker	1798185730.0459447	{}
01a2ac38c00f7484846331f29393d9d9	schedule_run	fd790b22-6e54-4aef-aa81-3bf4042b9875	queued	running	run.started.ok	claimed by host worker 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185730.0635395	{}
01a2ac38c01575a98065e800e5258707	schedule_run	a02ac92d-3a70-4602-8833-a3e42d73be5f	retry_wait	queued	run.queued.retry_due	its pause is over	[]	system	task_worker	1798185730.0695493	{}
01a2ac38c020761cb3e50cd8eea88741	schedule_run	a02ac92d-3a70-4602-8833-a3e42d73be5f	queued	running	run.started.ok	claimed by host worker 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185730.0809736	{}
01a2ac38c02e748ba5515a9bf41e3e47	schedule_run	fd790b22-6e54-4aef-aa81-3bf4042b9875	running	failed	run.failed.contract_unmet	exit code 0, but the contract is not met: the check "false" ended with exit code 1	[]	system	task_worker	1798185730.094256	{}
01a2ac38c0357489a7e1da4b58c93943	schedule_run	a02ac92d-3a70-4602-8833-a3e42d73be5f	running	failed	run.failed.exit_nonzero	exit code 1	[]	system	task_worker	1798185730.101962	{}
01a2ac38c05a7460b8965b601559ae5a	schedule_run	ea374e36-ee10-4dc4-95c5-7b7ec52735ed	running	timed_out	run.timed_out.deadline	the task took longer than its 0.1 s	[]	system	task_worker	1798185730.1389642	{}
01a2ac38c061702da1d56f005dbd4196	schedule_run	c10ca158-6c16-4016-965a-f81238d8a49e	queued	running	run.started.ok	claimed by host worker 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185730.1456842	{}
01a2ac38c088765e8ec88ac0dbdd3f1a	schedule_run	d61f06e0-7188-4e97-b63a-b174d78abd6a	queued	running	run.started.ok	claimed by host worker 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185730.1847754	{}
01a2ac38c0977114a8292deabffffa47	schedule_run	c10ca158-6c16-4016-965a-f81238d8a49e	running	failed	run.failed.exit_nonzero	step 2: exit code 1	[]	system	task_worker	1798185730.1994739	{}
01a2ac38c0a970009d4d6af6c1055797	schedule_run	d61f06e0-7188-4e97-b63a-b174d78abd6a	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798185730.2177484	{}
01a2ac38c0b3718e8269eb0f11931d7f	schedule_run	6a504260-d7cf-4e82-9e46-7f309766af02	queued	cancelled	run.cancelled.orchestrator	task application cancelled before lease	[]	operator	0	1798185730.2279413	{}
01a2ac38c4007050a74866dba9c89c5a	schedule_run	4456b0a7-26eb-4a8c-9c57-d4c5f9e49ced	queued	skipped	run.skipped.expired	nobody had started it by the time it was needed	[]	system	task_worker	1798185731.0725486	{}
01a2ac38c50677d399d96fd129eb3e15	schedule_run	dd01c515-be06-4a7b-95f9-2b4a029b9eab	queued	running	run.started.ok	claimed by host worker 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185731.334575	{}
01a2ac38c511728690188b0b8f86324c	schedule_run	dd01c515-be06-4a7b-95f9-2b4a029b9eab	running	failed	run.failed.exit_nonzero	exit code -9	[]	system	task_worker	1798185731.345055	{}
01a2ac38c5487210a6fe75b87d56334f	schedule_run	cc2e1c37-f95d-490b-8ff2-782c76c51033	queued	running	run.started.ok	claimed by host worker 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185731.4009147	{}
01a2ac38c5527425b4bf70d22bd7cdc5	schedule_run	cc2e1c37-f95d-490b-8ff2-782c76c51033	running	retry_wait	run.retry_wait.backoff	failure 1 of 2 (exit code 1): next attempt in 4439102.1 s	[]	system	task_worker	1798185731.4102337	{}
01a2ac38c58975189b5c406cbd882991	schedule_run	5064d6ec-ea2f-4d74-ba8b-b3ac11b8b921	queued	running	run.started.ok	claimed by host worker 47ab0e6e:14f3b825	[]	system	47ab0e6e:14f3b825	1798185731.4651418	{}
01a2ac38c5d276e2a4619f3dfb649dd1	schedule_run	93d70d74-a918-4e43-a9c6-36f3c8d7c304	queued	waiting_dependency	run.waiting_dependency.not_before	it waits for its start time	[]	operator	submit	1798185731.5389664	{}
01a2ac38c63070b1be5c56960d7d394c	schedule_run	968d25a8-3a6b-4567-a070-22bf533137e7	queued	waiting_dependency	run.waiting_dependency.tasks	it waits for other tasks	[]	operator	submit	1798185731.6322162	{}
\.


--
-- Data for Name: workers; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.workers (worker_id, advertised_capabilities, execution_targets, last_heartbeat_at, leased_run_id) FROM stdin;
47ab0e6e:14f3b825	["leasehold", "leasehold:agents", "leasehold:host:47ab0e6e"]	["host"]	1798185729.5248556	\N
\.


--
-- Name: leasehold_events_number_seq; Type: SEQUENCE SET; Schema: public; Owner: -
--

SELECT pg_catalog.setval('public.leasehold_events_number_seq', 61, true);


--
-- Name: __diesel_schema_migrations __diesel_schema_migrations_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.__diesel_schema_migrations
    ADD CONSTRAINT __diesel_schema_migrations_pkey PRIMARY KEY (version);


--
-- Name: dispatch_outbox dispatch_outbox_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.dispatch_outbox
    ADD CONSTRAINT dispatch_outbox_pkey PRIMARY KEY (id);


--
-- Name: invocations invocations_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.invocations
    ADD CONSTRAINT invocations_pkey PRIMARY KEY (id);


--
-- Name: leasehold_agent_runs leasehold_agent_runs_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_agent_runs
    ADD CONSTRAINT leasehold_agent_runs_pkey PRIMARY KEY (task_id, attempt);


--
-- Name: leasehold_attempts leasehold_attempts_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_attempts
    ADD CONSTRAINT leasehold_attempts_pkey PRIMARY KEY (task_id, attempt);


--
-- Name: leasehold_conversations leasehold_conversations_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_conversations
    ADD CONSTRAINT leasehold_conversations_pkey PRIMARY KEY (id);


--
-- Name: leasehold_dependencies leasehold_dependencies_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_dependencies
    ADD CONSTRAINT leasehold_dependencies_pkey PRIMARY KEY (task_id, after_id);


--
-- Name: leasehold_dispatch_keys leasehold_dispatch_keys_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_dispatch_keys
    ADD CONSTRAINT leasehold_dispatch_keys_pkey PRIMARY KEY (dispatch_id, key);


--
-- Name: leasehold_event_transitions leasehold_event_transitions_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_event_transitions
    ADD CONSTRAINT leasehold_event_transitions_pkey PRIMARY KEY (transition_id);


--
-- Name: leasehold_events leasehold_events_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_events
    ADD CONSTRAINT leasehold_events_pkey PRIMARY KEY (stamp, number);


--
-- Name: leasehold_keys leasehold_keys_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_keys
    ADD CONSTRAINT leasehold_keys_pkey PRIMARY KEY (key);


--
-- Name: leasehold_limits leasehold_limits_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_limits
    ADD CONSTRAINT leasehold_limits_pkey PRIMARY KEY (name);


--
-- Name: leasehold_meta leasehold_meta_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_meta
    ADD CONSTRAINT leasehold_meta_pkey PRIMARY KEY (key);


--
-- Name: leasehold_migrations leasehold_migrations_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_migrations
    ADD CONSTRAINT leasehold_migrations_pkey PRIMARY KEY (version);


--
-- Name: leasehold_outputs leasehold_outputs_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_outputs
    ADD CONSTRAINT leasehold_outputs_pkey PRIMARY KEY (task_id, attempt);


--
-- Name: leasehold_pauses leasehold_pauses_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_pauses
    ADD CONSTRAINT leasehold_pauses_pkey PRIMARY KEY (scope, value);


--
-- Name: leasehold_replies leasehold_replies_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_replies
    ADD CONSTRAINT leasehold_replies_pkey PRIMARY KEY (task_id);


--
-- Name: leasehold_schedules leasehold_schedules_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_schedules
    ADD CONSTRAINT leasehold_schedules_pkey PRIMARY KEY (name);


--
-- Name: leasehold_steps leasehold_steps_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_steps
    ADD CONSTRAINT leasehold_steps_pkey PRIMARY KEY (task_id, step);


--
-- Name: leasehold_tasks leasehold_tasks_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_tasks
    ADD CONSTRAINT leasehold_tasks_pkey PRIMARY KEY (task_id);


--
-- Name: leasehold_transition_keys leasehold_transition_keys_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_transition_keys
    ADD CONSTRAINT leasehold_transition_keys_pkey PRIMARY KEY (task_id, key);


--
-- Name: leasehold_workers leasehold_workers_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_workers
    ADD CONSTRAINT leasehold_workers_pkey PRIMARY KEY (worker_id);


--
-- Name: schedule_runs schedule_runs_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.schedule_runs
    ADD CONSTRAINT schedule_runs_pkey PRIMARY KEY (id);


--
-- Name: schedules schedules_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.schedules
    ADD CONSTRAINT schedules_pkey PRIMARY KEY (id);


--
-- Name: schema_meta schema_meta_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.schema_meta
    ADD CONSTRAINT schema_meta_pkey PRIMARY KEY (key);


--
-- Name: status_transitions status_transitions_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.status_transitions
    ADD CONSTRAINT status_transitions_pkey PRIMARY KEY (id);


--
-- Name: workers workers_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.workers
    ADD CONSTRAINT workers_pkey PRIMARY KEY (worker_id);


--
-- Name: idx_dispatch_outbox_dedup; Type: INDEX; Schema: public; Owner: -
--

CREATE UNIQUE INDEX idx_dispatch_outbox_dedup ON public.dispatch_outbox USING btree (dedup_key) WHERE (dedup_key IS NOT NULL);


--
-- Name: idx_dispatch_outbox_due; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX idx_dispatch_outbox_due ON public.dispatch_outbox USING btree (status, next_attempt_at) WHERE (status = ANY (ARRAY['pending'::text, 'delivering'::text]));


--
-- Name: idx_schedule_runs_concurrency; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX idx_schedule_runs_concurrency ON public.schedule_runs USING btree (concurrency_key, status) WHERE (status = ANY (ARRAY['queued'::text, 'running'::text, 'retry_wait'::text]));


--
-- Name: idx_schedule_runs_queue; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX idx_schedule_runs_queue ON public.schedule_runs USING btree (status, queued_at) WHERE (status = ANY (ARRAY['queued'::text, 'retry_wait'::text]));


--
-- Name: idx_status_transitions_entity; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX idx_status_transitions_entity ON public.status_transitions USING btree (entity_type, entity_id, created_at);


--
-- Name: leasehold_attention; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_attention ON public.schedule_runs USING btree (status, updated_at) WHERE ((status = 'completed'::text) AND (substr(status_reason_summary, 1, 17) = 'exit code 0, but '::text));


--
-- Name: leasehold_busy_keys; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_busy_keys ON public.schedule_runs USING btree (concurrency_key) WHERE ((status = 'running'::text) AND (concurrency_key IS NOT NULL));


--
-- Name: leasehold_children; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_children ON public.schedule_runs USING btree (chain_parent_id) WHERE (chain_parent_id IS NOT NULL);


--
-- Name: leasehold_costs; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_costs ON public.leasehold_attempts USING btree (ended_at) WHERE (output_tokens IS NOT NULL);


--
-- Name: leasehold_dependents; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_dependents ON public.leasehold_dependencies USING btree (after_id);


--
-- Name: leasehold_event_transitions_by_age; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_event_transitions_by_age ON public.leasehold_event_transitions USING btree (created_at);


--
-- Name: leasehold_expiries; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_expiries ON public.leasehold_tasks USING btree (expires_at, task_id) WHERE (expires_at IS NOT NULL);


--
-- Name: leasehold_leases; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_leases ON public.schedule_runs USING btree (lease_expires_at, id) WHERE (status = 'running'::text);


--
-- Name: leasehold_limits_in_use; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_limits_in_use ON public.schedule_runs USING btree (substr((required_capabilities)::text, 1, 600)) WHERE ((status = 'running'::text) AND (strpos((required_capabilities)::text, '"limit:'::text) > 0));


--
-- Name: leasehold_listing; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_listing ON public.schedule_runs USING btree (created_at, id);


--
-- Name: leasehold_names; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_names ON public.leasehold_tasks USING btree (name, named_at) WHERE (name IS NOT NULL);


--
-- Name: leasehold_notifications; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_notifications ON public.dispatch_outbox USING btree (created_at, id) WHERE (kind = 'leasehold.task_ended'::text);


--
-- Name: leasehold_notifications_due; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_notifications_due ON public.dispatch_outbox USING btree (next_attempt_at, id) WHERE ((kind = 'leasehold.task_ended'::text) AND (status = ANY (ARRAY['pending'::text, 'delivering'::text])));


--
-- Name: leasehold_notifications_of_tasks; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_notifications_of_tasks ON public.dispatch_outbox USING btree (schedule_run_id) WHERE (schedule_run_id IS NOT NULL);


--
-- Name: leasehold_queue; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_queue ON public.schedule_runs USING btree (queued_at, id) WHERE ((status = 'queued'::text) AND (schedule_id IS NULL));


--
-- Name: leasehold_ready; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_ready ON public.schedule_runs USING btree (substr((((((((action_kind ||
CASE
    WHEN (action_kind = 'command'::text) THEN (' '::text || COALESCE(split_part("substring"(split_part((action_args)::text, '"action_command"'::text, 2), '^\s*:\s*"[A-Za-z0-9_.-]+"'::text), '"'::text, 2), "substring"((action_args)::text, '"action_command"\s*:\s*"([A-Za-z0-9_.-]+)"'::text), ''::text))
    ELSE ''::text
END) || chr(31)) || COALESCE(execution_target, ''::text)) || chr(31)) || COALESCE((required_capabilities)::text, ''::text)) || chr(31)) || COALESCE(concurrency_key, ''::text)), 1, 600) COLLATE "C", queued_at NULLS FIRST, id) WHERE ((status = 'queued'::text) AND (schedule_id IS NULL));


--
-- Name: leasehold_replies_of; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_replies_of ON public.leasehold_replies USING btree (conversation);


--
-- Name: leasehold_schedules_due; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_schedules_due ON public.leasehold_schedules USING btree (next_at) WHERE (paused_at IS NULL);


--
-- Name: leasehold_settled; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_settled ON public.schedule_runs USING btree (status, updated_at, id) WHERE (status <> ALL (ARRAY['queued'::text, 'running'::text]));


--
-- Name: leasehold_waiting; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_waiting ON public.schedule_runs USING btree (id) WHERE (status = ANY (ARRAY['waiting_dependency'::text, 'retry_wait'::text]));


--
-- Name: leasehold_wakes; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_wakes ON public.leasehold_tasks USING btree (wake_at, task_id) WHERE (wake_at IS NOT NULL);


--
-- Name: schedule_runs leasehold_dependents_wake; Type: TRIGGER; Schema: public; Owner: -
--

CREATE TRIGGER leasehold_dependents_wake AFTER UPDATE OF status ON public.schedule_runs FOR EACH ROW WHEN ((new.status = ANY (ARRAY['completed'::text, 'failed'::text, 'timed_out'::text, 'skipped'::text, 'cancelled'::text]))) EXECUTE FUNCTION public.leasehold_wake_dependents();


--
-- Name: status_transitions leasehold_events_keep_transitions; Type: TRIGGER; Schema: public; Owner: -
--

CREATE TRIGGER leasehold_events_keep_transitions AFTER DELETE ON public.status_transitions FOR EACH ROW WHEN ((old.entity_type = 'schedule_run'::text)) EXECUTE FUNCTION public.leasehold_keep_transition_of_event();


--
-- Name: schedule_runs leasehold_events_of_tasks; Type: TRIGGER; Schema: public; Owner: -
--

CREATE TRIGGER leasehold_events_of_tasks AFTER INSERT ON public.schedule_runs REFERENCING NEW TABLE AS added FOR EACH STATEMENT EXECUTE FUNCTION public.leasehold_add_events_of_tasks();


--
-- Name: status_transitions leasehold_events_of_transitions; Type: TRIGGER; Schema: public; Owner: -
--

CREATE TRIGGER leasehold_events_of_transitions AFTER INSERT ON public.status_transitions REFERENCING NEW TABLE AS added FOR EACH STATEMENT EXECUTE FUNCTION public.leasehold_add_events_of_transitions();


--
-- Name: schedule_runs leasehold_terminal_runs_stay; Type: TRIGGER; Schema: public; Owner: -
--

CREATE TRIGGER leasehold_terminal_runs_stay BEFORE UPDATE OF status, ended_at, exit_code, leased_by, lease_expires_at, lease_attempts ON public.schedule_runs FOR EACH ROW WHEN ((old.status = ANY (ARRAY['completed'::text, 'failed'::text, 'timed_out'::text, 'skipped'::text, 'cancelled'::text]))) EXECUTE FUNCTION public.leasehold_refuse_terminal_change();


--
-- Name: schedule_runs leasehold_variables_go; Type: TRIGGER; Schema: public; Owner: -
--

CREATE TRIGGER leasehold_variables_go AFTER UPDATE OF status ON public.schedule_runs FOR EACH ROW WHEN ((new.status = ANY (ARRAY['completed'::text, 'failed'::text, 'timed_out'::text, 'skipped'::text, 'cancelled'::text]))) EXECUTE FUNCTION public.leasehold_remove_variables();


--
-- Name: dispatch_outbox dispatch_outbox_schedule_run_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.dispatch_outbox
    ADD CONSTRAINT dispatch_outbox_schedule_run_id_fkey FOREIGN KEY (schedule_run_id) REFERENCES public.schedule_runs(id);


--
-- Name: leasehold_agent_runs leasehold_agent_runs_task_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_agent_runs
    ADD CONSTRAINT leasehold_agent_runs_task_id_fkey FOREIGN KEY (task_id) REFERENCES public.schedule_runs(id) ON DELETE CASCADE;


--
-- Name: leasehold_attempts leasehold_attempts_task_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_attempts
    ADD CONSTRAINT leasehold_attempts_task_id_fkey FOREIGN KEY (task_id) REFERENCES public.schedule_runs(id) ON DELETE CASCADE;


--
-- Name: leasehold_dependencies leasehold_dependencies_task_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_dependencies
    ADD CONSTRAINT leasehold_dependencies_task_id_fkey FOREIGN KEY (task_id) REFERENCES public.schedule_runs(id) ON DELETE CASCADE;


--
-- Name: leasehold_dispatch_keys leasehold_dispatch_keys_dispatch_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_dispatch_keys
    ADD CONSTRAINT leasehold_dispatch_keys_dispatch_id_fkey FOREIGN KEY (dispatch_id) REFERENCES public.dispatch_outbox(id) ON DELETE CASCADE;


--
-- Name: leasehold_outputs leasehold_outputs_task_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_outputs
    ADD CONSTRAINT leasehold_outputs_task_id_fkey FOREIGN KEY (task_id) REFERENCES public.schedule_runs(id) ON DELETE CASCADE;


--
-- Name: leasehold_replies leasehold_replies_task_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_replies
    ADD CONSTRAINT leasehold_replies_task_id_fkey FOREIGN KEY (task_id) REFERENCES public.schedule_runs(id) ON DELETE CASCADE;


--
-- Name: leasehold_steps leasehold_steps_task_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_steps
    ADD CONSTRAINT leasehold_steps_task_id_fkey FOREIGN KEY (task_id) REFERENCES public.schedule_runs(id) ON DELETE CASCADE;


--
-- Name: leasehold_tasks leasehold_tasks_task_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_tasks
    ADD CONSTRAINT leasehold_tasks_task_id_fkey FOREIGN KEY (task_id) REFERENCES public.schedule_runs(id) ON DELETE CASCADE;


--
-- Name: leasehold_transition_keys leasehold_transition_keys_task_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_transition_keys
    ADD CONSTRAINT leasehold_transition_keys_task_id_fkey FOREIGN KEY (task_id) REFERENCES public.schedule_runs(id) ON DELETE CASCADE;


--
-- Name: schedule_runs schedule_runs_chain_parent_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.schedule_runs
    ADD CONSTRAINT schedule_runs_chain_parent_id_fkey FOREIGN KEY (chain_parent_id) REFERENCES public.schedule_runs(id);


--
-- Name: schedule_runs schedule_runs_invocation_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.schedule_runs
    ADD CONSTRAINT schedule_runs_invocation_id_fkey FOREIGN KEY (invocation_id) REFERENCES public.invocations(id);


--
-- Name: schedule_runs schedule_runs_schedule_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.schedule_runs
    ADD CONSTRAINT schedule_runs_schedule_id_fkey FOREIGN KEY (schedule_id) REFERENCES public.schedules(id) ON DELETE CASCADE;


--
-- Name: workers workers_leased_run_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.workers
    ADD CONSTRAINT workers_leased_run_id_fkey FOREIGN KEY (leased_run_id) REFERENCES public.schedule_runs(id);


--
-- PostgreSQL database dump complete
--


