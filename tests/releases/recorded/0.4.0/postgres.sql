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
-- Name: leasehold_copy_batch_status(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.leasehold_copy_batch_status() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
  UPDATE leasehold_batch_tasks SET status = NEW.status WHERE task_id = NEW.id COLLATE "C";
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
-- Name: leasehold_set_message_kind(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.leasehold_set_message_kind() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
  NEW.kind := 'leasehold.message';
  RETURN NEW;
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
-- Name: leasehold_batch_tasks; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_batch_tasks (
    batch_id text NOT NULL COLLATE pg_catalog."C",
    number integer NOT NULL,
    task_id text NOT NULL COLLATE pg_catalog."C",
    status text NOT NULL COLLATE pg_catalog."C",
    parameters json NOT NULL
);


--
-- Name: leasehold_batches; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_batches (
    id text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C",
    description text NOT NULL,
    column_names json NOT NULL,
    created_at double precision NOT NULL,
    limit_name text,
    max_parallel integer,
    halt_after integer,
    old_failures integer NOT NULL,
    is_halted integer NOT NULL,
    notify json,
    reopened integer NOT NULL,
    ended_at double precision,
    ended_as text,
    submitter text COLLATE pg_catalog."C"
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
-- Name: leasehold_lineage; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_lineage (
    task_id text NOT NULL COLLATE pg_catalog."C",
    parent_id text COLLATE pg_catalog."C",
    created_at double precision NOT NULL,
    ended_as text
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
-- Name: leasehold_missed_runs; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_missed_runs (
    schedule text NOT NULL COLLATE pg_catalog."C",
    last_at double precision NOT NULL,
    first_at double precision NOT NULL,
    cron text NOT NULL,
    zone text NOT NULL,
    reason text NOT NULL
);


--
-- Name: leasehold_output_chunks; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_output_chunks (
    task_id text NOT NULL COLLATE pg_catalog."C",
    attempt integer NOT NULL,
    written bigint NOT NULL,
    stdout_end bigint NOT NULL,
    stderr_end bigint NOT NULL,
    stored_at double precision NOT NULL,
    host text NOT NULL,
    format text,
    last_line bytea NOT NULL,
    pieces bytea NOT NULL
);


--
-- Name: leasehold_outputs; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_outputs (
    task_id text NOT NULL COLLATE pg_catalog."C",
    attempt integer NOT NULL,
    host text NOT NULL,
    stdout bytea NOT NULL,
    stderr bytea NOT NULL,
    stdout_end bigint,
    stderr_end bigint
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
-- Name: leasehold_quotas; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_quotas (
    name text NOT NULL COLLATE pg_catalog."C",
    reserve_percent double precision,
    spend_usd double precision,
    used_percent double precision,
    resets_at double precision,
    read_at double precision
);


--
-- Name: leasehold_removed_costs; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_removed_costs (
    task_id text NOT NULL COLLATE pg_catalog."C",
    number integer NOT NULL,
    ended_at double precision NOT NULL,
    name text,
    kind text,
    input_tokens bigint,
    output_tokens bigint,
    cost_usd double precision,
    needs text
);


--
-- Name: leasehold_replies; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_replies (
    task_id text NOT NULL COLLATE pg_catalog."C",
    conversation text NOT NULL COLLATE pg_catalog."C"
);


--
-- Name: leasehold_results; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_results (
    task_id text NOT NULL COLLATE pg_catalog."C",
    next_id text,
    merge_limit text,
    merged_tip text,
    discarded_at double precision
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
    home_until double precision,
    not_before double precision,
    not_after double precision,
    submitter text COLLATE pg_catalog."C"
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
    committed_at bigint,
    gpus text
);


--
-- Name: leasehold_worktrees; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_worktrees (
    task_id text NOT NULL COLLATE pg_catalog."C",
    attempt integer NOT NULL,
    tree_id text NOT NULL COLLATE pg_catalog."C",
    host_id text NOT NULL,
    host text NOT NULL,
    repository text NOT NULL,
    path text NOT NULL,
    base text NOT NULL,
    base_name text NOT NULL,
    branch text,
    head text NOT NULL,
    is_committed integer NOT NULL,
    files bigint NOT NULL,
    insertions bigint NOT NULL,
    deletions bigint NOT NULL,
    state text NOT NULL,
    kept_reason text,
    kept_bytes bigint,
    updated_at double precision NOT NULL,
    diff json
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
000-leasehold-0.2	2027-01-09 09:53:31.560315
\.


--
-- Data for Name: dispatch_outbox; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.dispatch_outbox (id, kind, deliver_to, payload, dedup_key, status, attempt, max_attempts, next_attempt_at, ack_required, ack_token, session_id, schedule_run_id, last_error, created_at, expires_at, updated_at) FROM stdin;
01a2f9de1c7874528a9a1897771ae516	leasehold.task_ended	command:false	{"type": "leasehold.task_ended", "event": "01a2f9de1c7874528a9a1897771ae516", "timestamp": "2027-01-09T09:53:32.792Z", "data": {"task_id": "582ebfae-7b96-4764-83e8-be631bf62fca", "kind": "command", "status": "completed", "reason_code": "run.completed.ok", "exit_code": 0, "attempts": 1, "created_at": 1799488412.7320693, "ended_at": 1799488412.792832, "run_id": "582ebfae-7b96-4764-83e8-be631bf62fca", "name": null, "needs_attention": false, "branch": null, "diffstat": null}, "title": "Task 582ebfae completed", "text": "Task 582ebfae completed in 33 ms."}	leasehold.task_ended:582ebfae-7b96-4764-83e8-be631bf62fca	dead_letter	1	1	11799488427.827589	0	\N	\N	582ebfae-7b96-4764-83e8-be631bf62fca	exit code 1	1799488412.792832	\N	1799488412.8399894
01a2f9de1c687222b9e973289ff22cc1	leasehold.task_ended	command:tell	{"type": "leasehold.task_ended", "event": "01a2f9de1c687222b9e973289ff22cc1", "timestamp": "2027-01-09T09:53:32.776Z", "data": {"task_id": "488e35a2-c1f1-4a30-980b-ccc570cbacee", "kind": "command", "status": "failed", "reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "created_at": 1799488412.6897433, "ended_at": 1799488412.7767227, "run_id": "488e35a2-c1f1-4a30-980b-ccc570cbacee", "name": null, "needs_attention": true, "branch": null, "diffstat": null}, "title": "Task 488e35a2 failed", "text": "Task 488e35a2 failed after 38 ms: exit code 7."}	leasehold.task_ended:488e35a2-c1f1-4a30-980b-ccc570cbacee	delivered	1	12	11799488427.824308	0	\N	\N	488e35a2-c1f1-4a30-980b-ccc570cbacee	\N	1799488412.7767227	\N	1799488412.8476853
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
3e9f0941-c379-4784-8876-7cc475bf56f7	1	1799488413.5779839	claude	894c178f-0ef8-4ab0-9469-a923df4fdecc	The work is done.\n\n- first finding\n- second finding	[]	\N	0
\.


--
-- Data for Name: leasehold_attempts; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_attempts (task_id, attempt, owner, ended_at, ended_by, exit_code, signal, core_dumped, user_seconds, system_seconds, max_rss_kib, leftovers, input_tokens, output_tokens, cost_usd) FROM stdin;
2a3d1bd3-ff1b-43d9-9962-a54e8732cbec	1	2d924c47:0ef7843b	1799488412.5368361	task	0	\N	0	0	0.002264	9032	0	\N	\N	\N
cedc6d8b-0f0a-4f51-bf92-05259f58f8d3	1	2d924c47:0ef7843b	1799488412.6451576	task	0	\N	0	0.001733	0	9064	0	\N	\N	\N
b4e842d3-becd-4cc0-97ae-aa68f4fa78ef	1	2d924c47:0ef7843b	1799488412.6734636	task	0	\N	0	0	0.00169	9068	0	\N	\N	\N
488e35a2-c1f1-4a30-980b-ccc570cbacee	1	2d924c47:0ef7843b	1799488412.7767227	task	7	\N	0	0.002086	0	9064	0	\N	\N	\N
582ebfae-7b96-4764-83e8-be631bf62fca	1	2d924c47:0ef7843b	1799488412.792832	task	0	\N	0	0.002405	0	9028	0	\N	\N	\N
92a4b4e8-ff9c-47a1-987b-78f7fc9b9b25	1	2d924c47:0ef7843b	1799488412.870336	task	\N	9	0	0.002071	0	9068	0	\N	\N	\N
dfdc33e6-1d14-41b6-95c0-4d06eebc206c	1	2d924c47:0ef7843b	1799488412.9643497	task	1	\N	0	0.002268	0	9064	0	\N	\N	\N
dfdc33e6-1d14-41b6-95c0-4d06eebc206c	2	2d924c47:0ef7843b	1799488413.1105106	task	1	\N	0	0	0.002211	9064	0	\N	\N	\N
8687d5cd-8607-48ab-b14a-293f6bc8ff16	1	2d924c47:0ef7843b	1799488413.1263456	timeout	\N	15	0	0.003417	0	9064	1	\N	\N	\N
64fab891-5e8c-44dc-8bd3-c12caa05c050	1	2d924c47:0ef7843b	1799488413.1755435	task	0	\N	0	0.003954	0.008781	35120	0	\N	\N	\N
dfdc33e6-1d14-41b6-95c0-4d06eebc206c	3	2d924c47:0ef7843b	1799488413.260068	task	1	\N	0	0.002037	0	9068	0	\N	\N	\N
190a3700-dd5e-46ed-9c75-f1b24ed63b90	1	2d924c47:0ef7843b	1799488413.4422905	task	1	\N	0	0.012524	0.00649	33440	0	\N	\N	\N
3e9f0941-c379-4784-8876-7cc475bf56f7	1	2d924c47:0ef7843b	1799488413.586029	task	0	\N	0	0.012969	0.00376	9324	0	3000	300	0.018
3f04429f-a0e1-4b77-ac4b-fbfbd7bc9556	1	2d924c47:0ef7843b	1799488413.972464	task	0	\N	0	0	0.002566	9284	0	\N	\N	\N
19682815-ad2b-46bc-9980-6f2e422e92e6	1	2d924c47:0ef7843b	1799488413.972544	task	0	\N	0	0.002067	0	9284	0	\N	\N	\N
e20bcbe3-e631-4a18-8b23-3355a91fbf9c	1	2d924c47:0ef7843b	1799488414.732599	task	1	\N	0	0.026768	0.034925	32872	0	\N	\N	\N
0c66827e-38d0-4e62-bbd2-b0bcd1a150dc	1	2d924c47:0ef7843b	1799488414.9563885	task	0	\N	0	0.076199	0.04493	34580	0	\N	\N	\N
ce9362ad-5ea8-4bc5-ad0a-94426c2e7436	1	2d924c47:0ef7843b	1799488415.4604487	task	0	\N	0	0.060495	0.071471	34512	0	\N	\N	\N
fe5fb911-bdcc-45d6-a0b7-29653e795785	1	2d924c47:0ef7843b	1799488415.9703326	task	0	\N	0	0.063517	0.069583	35064	0	\N	\N	\N
c9be2aec-0cdb-47a8-9a5e-6459c9996ecc	1	2d924c47:0ef7843b	1799488418.6012697	task	\N	9	0	0.002202	0	9028	0	\N	\N	\N
05e15cb5-f7c8-454d-aba2-62bc90daa135	1	2d924c47:0ef7843b	1799488418.8634377	task	1	\N	0	0	0.002224	9068	0	\N	\N	\N
\.


--
-- Data for Name: leasehold_batch_tasks; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_batch_tasks (batch_id, number, task_id, status, parameters) FROM stdin;
ea4a1af8-a478-4353-8e49-62708c2943bd	2	3f04429f-a0e1-4b77-ac4b-fbfbd7bc9556	completed	["2"]
ea4a1af8-a478-4353-8e49-62708c2943bd	1	19682815-ad2b-46bc-9980-6f2e422e92e6	completed	["1"]
afb1d59d-6d28-43f9-a3be-450c7c9d7ca0	1	b479e555-1ce1-4f91-ab51-fb6c1466fbca	queued	["1"]
afb1d59d-6d28-43f9-a3be-450c7c9d7ca0	2	f495d2fc-a42d-400d-9dd7-8910ca13f0f2	queued	["2"]
\.


--
-- Data for Name: leasehold_batches; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_batches (id, name, description, column_names, created_at, limit_name, max_parallel, halt_after, old_failures, is_halted, notify, reopened, ended_at, ended_as, submitter) FROM stdin;
ea4a1af8-a478-4353-8e49-62708c2943bd	sweep	echo acc 0.{n}	["n"]	1799488413.8403115	\N	\N	\N	0	0	\N	0	1799488413.989719	completed	user-a@host-a
afb1d59d-6d28-43f9-a3be-450c7c9d7ca0	pending	echo acc 0.{n}	["n"]	1799488419.7969353	batch:pending:afb1d59d	1	\N	0	0	\N	0	\N	\N	user-a@host-a
\.


--
-- Data for Name: leasehold_conversations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_conversations (id, session, host, directory, input_tokens, output_tokens, cost_usd) FROM stdin;
3e9f0941-c379-4784-8876-7cc475bf56f7	894c178f-0ef8-4ab0-9469-a923df4fdecc	2d924c47	/fixture	3000	300	0.018
\.


--
-- Data for Name: leasehold_dependencies; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_dependencies (task_id, after_id, must_complete, ended_as) FROM stdin;
f4481530-5de9-4a61-8bfe-e53428a5966f	9c35dd24-2b69-4856-8156-10174ba8ae4a	1	\N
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
1	2574	1799488411.7770464	7d6b9bf7-1c4d-4ffc-acd8-6662b4b1bbdc	queued	\N
2	2576	1799488411.8927977	7d6b9bf7-1c4d-4ffc-acd8-6662b4b1bbdc	\N	01a2f9de18f474da8fd3148780278dc5
3	2577	1799488411.941079	7d6b9bf7-1c4d-4ffc-acd8-6662b4b1bbdc	\N	01a2f9de1925760580007237d402c09b
4	2584	1799488412.461755	2a3d1bd3-ff1b-43d9-9962-a54e8732cbec	queued	\N
5	2585	1799488412.4993763	2a3d1bd3-ff1b-43d9-9962-a54e8732cbec	\N	01a2f9de1b5377c6b2d04b39c20f89ea
6	2586	1799488412.5368361	2a3d1bd3-ff1b-43d9-9962-a54e8732cbec	\N	01a2f9de1b7870a3ae47ae4136f13aac
7	2587	1799488412.5435183	cedc6d8b-0f0a-4f51-bf92-05259f58f8d3	queued	\N
8	2588	1799488412.589023	cedc6d8b-0f0a-4f51-bf92-05259f58f8d3	\N	01a2f9de1bad733cb219fca8cb8d5909
9	2589	1799488412.6103103	b4e842d3-becd-4cc0-97ae-aa68f4fa78ef	queued	\N
10	2590	1799488412.6451576	cedc6d8b-0f0a-4f51-bf92-05259f58f8d3	\N	01a2f9de1be5729d909301be33855a18
11	2591	1799488412.654864	b4e842d3-becd-4cc0-97ae-aa68f4fa78ef	\N	01a2f9de1bee7282a3d9c081279252ae
12	2592	1799488412.6734636	b4e842d3-becd-4cc0-97ae-aa68f4fa78ef	\N	01a2f9de1c0172ff8d239eb35fc39da1
13	2593	1799488412.6897433	488e35a2-c1f1-4a30-980b-ccc570cbacee	queued	\N
14	2595	1799488412.7382076	488e35a2-c1f1-4a30-980b-ccc570cbacee	\N	01a2f9de1c42748ab27c1224ac6a1dab
15	2594	1799488412.7320693	582ebfae-7b96-4764-83e8-be631bf62fca	queued	\N
16	2596	1799488412.7594597	582ebfae-7b96-4764-83e8-be631bf62fca	\N	01a2f9de1c5772e2b95aa67b48c6e0c0
17	2597	1799488412.7767227	488e35a2-c1f1-4a30-980b-ccc570cbacee	\N	01a2f9de1c687222b9e973289ff22cc1
18	2598	1799488412.792832	582ebfae-7b96-4764-83e8-be631bf62fca	\N	01a2f9de1c7874528a9a1897771ae516
19	2601	1799488412.816946	92a4b4e8-ff9c-47a1-987b-78f7fc9b9b25	queued	\N
20	2604	1799488412.851483	92a4b4e8-ff9c-47a1-987b-78f7fc9b9b25	\N	01a2f9de1cb37345a992441b4609af01
21	2605	1799488412.870336	92a4b4e8-ff9c-47a1-987b-78f7fc9b9b25	\N	01a2f9de1cc670a29610a2f604d8f64c
22	2606	1799488412.9023373	dfdc33e6-1d14-41b6-95c0-4d06eebc206c	queued	\N
23	2607	1799488412.9356315	dfdc33e6-1d14-41b6-95c0-4d06eebc206c	\N	01a2f9de1d0771ceb09c4b921f05f6bf
24	2608	1799488412.954826	8687d5cd-8607-48ab-b14a-293f6bc8ff16	queued	\N
25	2609	1799488412.9643497	dfdc33e6-1d14-41b6-95c0-4d06eebc206c	\N	01a2f9de1d24735aa54d9d0920746f50
26	2610	1799488412.9712415	8687d5cd-8607-48ab-b14a-293f6bc8ff16	\N	01a2f9de1d2b76cf8832e749d2496a49
27	2611	1799488413.0160394	dfdc33e6-1d14-41b6-95c0-4d06eebc206c	\N	01a2f9de1d58751c90cbfa1cdef8735d
28	2612	1799488413.0237644	64fab891-5e8c-44dc-8bd3-c12caa05c050	queued	\N
29	2613	1799488413.0560668	dfdc33e6-1d14-41b6-95c0-4d06eebc206c	\N	01a2f9de1d807173826c641705f32a8a
30	2613	1799488413.05612	64fab891-5e8c-44dc-8bd3-c12caa05c050	\N	01a2f9de1d807173826c64183179118b
31	2615	1799488413.1105106	dfdc33e6-1d14-41b6-95c0-4d06eebc206c	\N	01a2f9de1db6747dabb3aed87c3c6558
32	2615	1799488413.1079364	a1988d9b-54b7-42eb-90f9-f9e40702df94	queued	\N
33	2617	1799488413.1263456	8687d5cd-8607-48ab-b14a-293f6bc8ff16	\N	01a2f9de1dc677ba805b5f3349d72b83
34	2618	1799488413.1755435	64fab891-5e8c-44dc-8bd3-c12caa05c050	\N	01a2f9de1df77636bd2706a114fd6137
35	2619	1799488413.1856763	dfdc33e6-1d14-41b6-95c0-4d06eebc206c	\N	01a2f9de1e017213861cac91c690d32c
36	2620	1799488413.2007282	7913df2c-df61-47dd-8710-39e7a7e91386	queued	\N
37	2621	1799488413.2231238	dfdc33e6-1d14-41b6-95c0-4d06eebc206c	\N	01a2f9de1e2770d3aa5f26251c3e8f7d
38	2622	1799488413.2570462	190a3700-dd5e-46ed-9c75-f1b24ed63b90	queued	\N
39	2623	1799488413.260068	dfdc33e6-1d14-41b6-95c0-4d06eebc206c	\N	01a2f9de1e4c776a8db9b44ee35d4333
40	2624	1799488413.2945018	190a3700-dd5e-46ed-9c75-f1b24ed63b90	\N	01a2f9de1e6e726dacb8ec8d2968a377
41	2627	1799488413.375567	3e9f0941-c379-4784-8876-7cc475bf56f7	queued	\N
42	2630	1799488413.4422905	190a3700-dd5e-46ed-9c75-f1b24ed63b90	\N	01a2f9de1f0271aaae1c685dda7802b9
43	2631	1799488413.4501488	3e9f0941-c379-4784-8876-7cc475bf56f7	\N	01a2f9de1f0a70ad9efb31bd203fc7a2
44	2632	1799488413.539308	0c66827e-38d0-4e62-bbd2-b0bcd1a150dc	queued	\N
45	2633	1799488413.586029	3e9f0941-c379-4784-8876-7cc475bf56f7	\N	01a2f9de1f927002b255c8ebefa13091
46	2634	1799488413.6327333	0c66827e-38d0-4e62-bbd2-b0bcd1a150dc	\N	01a2f9de1fc0728e9a0a1fc48c301b7c
47	2635	1799488413.6696324	e20bcbe3-e631-4a18-8b23-3355a91fbf9c	queued	\N
48	2636	1799488413.7060652	e20bcbe3-e631-4a18-8b23-3355a91fbf9c	\N	01a2f9de200a7103886fb42bfa26fb3b
49	2638	1799488413.8403115	19682815-ad2b-46bc-9980-6f2e422e92e6	queued	\N
50	2638	1799488413.8403115	3f04429f-a0e1-4b77-ac4b-fbfbd7bc9556	queued	\N
51	2639	1799488413.887379	19682815-ad2b-46bc-9980-6f2e422e92e6	\N	01a2f9de20bf727895b83523a7b926a2
52	2639	1799488413.8874466	3f04429f-a0e1-4b77-ac4b-fbfbd7bc9556	\N	01a2f9de20bf727895b8352466ce7095
53	2640	1799488413.972464	3f04429f-a0e1-4b77-ac4b-fbfbd7bc9556	\N	01a2f9de21147133b65706966c3a3600
54	2640	1799488413.972544	19682815-ad2b-46bc-9980-6f2e422e92e6	\N	01a2f9de21147133b6570697eca06c90
55	2643	1799488414.0748208	a1988d9b-54b7-42eb-90f9-f9e40702df94	\N	01a2f9de217a744fa55f693649d870b4
56	2645	1799488414.391503	ce9362ad-5ea8-4bc5-ad0a-94426c2e7436	queued	\N
57	2646	1799488414.4887054	ce9362ad-5ea8-4bc5-ad0a-94426c2e7436	\N	01a2f9de23187589862b2e04722b0a0d
58	2648	1799488414.732599	e20bcbe3-e631-4a18-8b23-3355a91fbf9c	\N	01a2f9de240c731f9ad6f51694e0578d
59	2650	1799488414.9563885	0c66827e-38d0-4e62-bbd2-b0bcd1a150dc	\N	01a2f9de24ec714e814c2d7cb398d6e7
60	2654	1799488415.4604487	ce9362ad-5ea8-4bc5-ad0a-94426c2e7436	\N	01a2f9de26e473a8843517fe926fe167
61	2654	1799488415.4564137	fe5fb911-bdcc-45d6-a0b7-29653e795785	queued	\N
62	2655	1799488415.501578	fe5fb911-bdcc-45d6-a0b7-29653e795785	\N	01a2f9de270d7477b05ff3375aa090fc
63	2656	1799488415.9703326	fe5fb911-bdcc-45d6-a0b7-29653e795785	\N	01a2f9de28e274eab345b66b0e3016a9
64	2657	1799488416.2222512	7913df2c-df61-47dd-8710-39e7a7e91386	\N	01a2f9de29de74a49ae9e19031cc3021
65	2658	1799488418.5023217	c9be2aec-0cdb-47a8-9a5e-6459c9996ecc	queued	\N
66	2659	1799488418.5620508	c9be2aec-0cdb-47a8-9a5e-6459c9996ecc	\N	01a2f9de3302731b80608954c152a883
67	2660	1799488418.6012697	c9be2aec-0cdb-47a8-9a5e-6459c9996ecc	\N	01a2f9de33297549a6509f42a3dcebe7
68	2661	1799488418.7821193	05e15cb5-f7c8-454d-aba2-62bc90daa135	queued	\N
69	2662	1799488418.8267236	05e15cb5-f7c8-454d-aba2-62bc90daa135	\N	01a2f9de340a77da9782e7aef4382f4e
70	2663	1799488418.8634377	05e15cb5-f7c8-454d-aba2-62bc90daa135	\N	01a2f9de342f74f2b7066774dc622a47
71	2664	1799488419.0435777	382eec90-7cd8-40a3-81d1-6b7df702e09b	queued	\N
72	2665	1799488419.078064	382eec90-7cd8-40a3-81d1-6b7df702e09b	\N	01a2f9de350675d2ac1aab6f68c6dcdf
73	2666	1799488419.1720161	d6636c02-946a-4a05-aa2f-3dc2c795290a	queued	\N
74	2666	1799488419.1720161	d6636c02-946a-4a05-aa2f-3dc2c795290a	\N	01a2f9de356472c2b80e90a3133e2ca7
75	2667	1799488419.217973	5856e043-a742-4ee1-8621-952fa592be75	queued	\N
76	2668	1799488419.2576656	3862074e-0334-4aa9-af7e-9127c300521b	queued	\N
77	2669	1799488419.2987318	9c35dd24-2b69-4856-8156-10174ba8ae4a	queued	\N
78	2670	1799488419.3447516	f4481530-5de9-4a61-8bfe-e53428a5966f	queued	\N
79	2670	1799488419.3447516	f4481530-5de9-4a61-8bfe-e53428a5966f	\N	01a2f9de361175898872b5e837b68504
80	2672	1799488419.609234	ceaf430d-aef3-4074-a32a-e556ad6b610f	queued	\N
81	2673	1799488419.744735	3bf7e1d1-b660-40ad-adbe-faed19cb059f	queued	\N
82	2674	1799488419.7969353	b479e555-1ce1-4f91-ab51-fb6c1466fbca	queued	\N
83	2674	1799488419.7969353	f495d2fc-a42d-400d-9dd7-8910ca13f0f2	queued	\N
\.


--
-- Data for Name: leasehold_keys; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_keys (key, payload_hash, task_id, created_at) FROM stdin;
gone:1	1d36b34a046fa389714a23006eb24618998ee91d857642d995a1d771445919ec	7d6b9bf7-1c4d-4ffc-acd8-6662b4b1bbdc	1799488411.7770464
nightly:1	522bc436ddaf7d56839b145a7355c5ac8d4b2dbaf69b73211d3579d20b016153	2a3d1bd3-ff1b-43d9-9962-a54e8732cbec	1799488412.461755
\.


--
-- Data for Name: leasehold_limits; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_limits (name, slots, closed_until, reason) FROM stdin;
account	1	\N	\N
claude	\N	\N	\N
merge:main:fb17def7	1	\N	\N
merge:main:fa3b0860	1	\N	\N
batch:pending:afb1d59d	1	\N	\N
\.


--
-- Data for Name: leasehold_lineage; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_lineage (task_id, parent_id, created_at, ended_as) FROM stdin;
\.


--
-- Data for Name: leasehold_meta; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_meta (key, value) FROM stdin;
store_id	e5005fa9d12a461f95465c30099b7c69
created_at	1799488412
\.


--
-- Data for Name: leasehold_migrations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_migrations (version, run_on) FROM stdin;
20261217000001	2027-01-09 09:53:31.560315
20261217000002	2027-01-09 09:53:31.560315
20261217000003	2027-01-09 09:53:31.560315
20261223000004	2027-01-09 09:53:31.560315
20261223000005	2027-01-09 09:53:31.560315
20261224000006	2027-01-09 09:53:31.560315
20261225000007	2027-01-09 09:53:31.560315
20261225000008	2027-01-09 09:53:31.560315
20261225000009	2027-01-09 09:53:31.560315
20261226000010	2027-01-09 09:53:31.560315
20261226000011	2027-01-09 09:53:31.560315
20261226000012	2027-01-09 09:53:31.560315
20261226000013	2027-01-09 09:53:31.560315
20261226000014	2027-01-09 09:53:31.560315
20261226000015	2027-01-09 09:53:31.560315
20261226000016	2027-01-09 09:53:31.560315
20261226000017	2027-01-09 09:53:31.560315
20261227000018	2027-01-09 09:53:31.560315
20261230000019	2027-01-09 09:53:31.560315
20261230000020	2027-01-09 09:53:31.560315
\.


--
-- Data for Name: leasehold_missed_runs; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_missed_runs (schedule, last_at, first_at, cron, zone, reason) FROM stdin;
\.


--
-- Data for Name: leasehold_output_chunks; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_output_chunks (task_id, attempt, written, stdout_end, stderr_end, stored_at, host, format, last_line, pieces) FROM stdin;
\.


--
-- Data for Name: leasehold_outputs; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_outputs (task_id, attempt, host, stdout, stderr, stdout_end, stderr_end) FROM stdin;
2a3d1bd3-ff1b-43d9-9962-a54e8732cbec	1	host-a	\\x68656c6c6f0a	\\x	\N	\N
3e9f0941-c379-4784-8876-7cc475bf56f7	1	host-a	\\x7b2274797065223a2273797374656d222c2273756274797065223a22696e6974222c22637764223a222f70726f6a656374222c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c226d63705f73657276657273223a5b5d2c226d6f64656c223a22636c617564652d6f7075732d352d36222c227065726d697373696f6e4d6f6465223a226163636570744564697473222c226170694b6579536f75726365223a22414e5448524f5049435f4150495f4b4559222c22636c617564655f636f64655f76657273696f6e223a22322e312e333538227d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f363634393232643236333730222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a22746f6f6c5f757365222c226964223a22746f6f6c755f363634393232643236333730222c226e616d65223a225772697465222c22696e707574223a7b2266696c655f70617468223a22612e747874222c22636f6e74656e74223a2268656c6c6f5c6e227d7d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2266666439356565642d643032312d346337642d396439342d313539653533303530386630222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3234355a227d0a7b2274797065223a2275736572222c226d657373616765223a7b22726f6c65223a2275736572222c22636f6e74656e74223a5b7b22746f6f6c5f7573655f6964223a22746f6f6c755f363634393232643236333730222c2274797065223a22746f6f6c5f726573756c74222c22636f6e74656e74223a2246696c652063726561746564207375636365737366756c6c792061743a20612e747874202866696c652073746174652069732063757272656e7420696e20796f757220636f6e7465787420e28094206e6f206e65656420746f2052656164206974206261636b29227d5d7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2238363139356534362d633332392d346136662d626536312d353734383261316136333233222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3239375a222c22746f6f6c5f7573655f726573756c74223a7b2274797065223a22637265617465222c2266696c6550617468223a22612e747874222c22636f6e74656e74223a2268656c6c6f5c6e222c22737472756374757265645061746368223a5b5d2c226f726967696e616c46696c65223a6e756c6c2c22757365724d6f646966696564223a66616c73657d2c22746f6f6c5f726573756c745f6d657461223a5b7b226964223a22746f6f6c755f363634393232643236333730222c2277726974655f6b696e64223a22637265617465222c227065726d697373696f6e5f6465636973696f6e223a7b226465636973696f6e223a22616363657074222c22736f75726365223a22636f6e666967222c22726561736f6e5f74797065223a226d6f6465227d7d5d7d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f386535373833376566376163222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a22746f6f6c5f757365222c226964223a22746f6f6c755f386535373833376566376163222c226e616d65223a2242617368222c22696e707574223a7b22636f6d6d616e64223a22707974686f6e33202d63205c226f70656e285c5c5c22622e7478745c5c5c222c5c5c5c22775c5c5c22295c22227d7d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2232343234306362622d303439662d343131622d396639322d386533376234323065333032222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3333355a227d0a7b2274797065223a2275736572222c226d657373616765223a7b22726f6c65223a2275736572222c22636f6e74656e74223a5b7b22746f6f6c5f7573655f6964223a22746f6f6c755f386535373833376566376163222c2274797065223a22746f6f6c5f726573756c74222c22636f6e74656e74223a22284261736820636f6d706c657465642077697468206e6f206f757470757429222c2269735f6572726f72223a66616c73657d5d7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2265373230313039372d366637362d346164332d393437632d303130363062366538363766222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3534305a222c22746f6f6c5f7573655f726573756c74223a7b227374646f7574223a22222c22737464657272223a22222c22696e746572727570746564223a66616c73652c226973496d616765223a66616c73652c226e6f4f75747075744578706563746564223a66616c73657d2c22746f6f6c5f726573756c745f6d657461223a5b7b226964223a22746f6f6c755f386535373833376566376163222c227065726d697373696f6e5f6465636973696f6e223a7b226465636973696f6e223a22616363657074222c22736f75726365223a22636f6e666967222c22726561736f6e5f74797065223a2272756c65227d7d5d7d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f313632356434626334643030222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a2274657874222c2274657874223a2254686520776f726b20697320646f6e652e5c6e5c6e2d2066697273742066696e64696e675c6e2d207365636f6e642066696e64696e67227d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2263623961356330392d306237642d343362392d613736332d313964643930376436643238222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3537355a227d0a7b226475726174696f6e5f6170695f6d73223a37322c2273746f705f726561736f6e223a22656e645f7475726e222c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c22746f74616c5f636f73745f757364223a302e3031383030303030303030303030303030322c227573616765223a7b22696e7075745f746f6b656e73223a333030302c2263616368655f6372656174696f6e5f696e7075745f746f6b656e73223a302c2263616368655f726561645f696e7075745f746f6b656e73223a302c226f75747075745f746f6b656e73223a3330302c226f75747075745f746f6b656e735f64657461696c73223a7b227468696e6b696e675f746f6b656e73223a307d2c227365727665725f746f6f6c5f757365223a7b227765625f7365617263685f7265717565737473223a302c227765625f66657463685f7265717565737473223a307d2c22736572766963655f74696572223a227374616e64617264222c2263616368655f6372656174696f6e223a7b22657068656d6572616c5f31685f696e7075745f746f6b656e73223a302c22657068656d6572616c5f356d5f696e7075745f746f6b656e73223a307d2c22696e666572656e63655f67656f223a22222c22697465726174696f6e73223a5b5d2c227370656564223a227374616e64617264222c2266616c6c6261636b5f637265646974223a6e756c6c7d2c226d6f64656c5573616765223a7b22636c617564652d6f7075732d352d36223a7b22696e707574546f6b656e73223a333030302c226f7574707574546f6b656e73223a3330302c22636163686552656164496e707574546f6b656e73223a302c2263616368654372656174696f6e496e707574546f6b656e73223a302c227765625365617263685265717565737473223a302c22636f7374555344223a302e3031383030303030303030303030303030322c22636f6e7465787457696e646f77223a313030303030302c226d61784f7574707574546f6b656e73223a3132383030302c227468696e6b696e67546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c356d496e707574546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c3168496e707574546f6b656e73223a302c2263616e6f6e6963616c4d6f64656c223a22636c617564652d6f7075732d352d36222c2270726f7669646572223a2266697273745061727479222c22636f73744261736973223a226c697374227d7d2c227065726d697373696f6e5f64656e69616c73223a5b5d2c227465726d696e616c5f726561736f6e223a22636f6d706c65746564222c22666173745f6d6f64655f7374617465223a226f6666222c22666173745f6d6f64655f64697361626c65645f726561736f6e223a2273646b5f6f70745f696e5f7265717569726564222c227375626167656e745f7374617473223a7b22737061776e6564223a302c22726571756573746564223a7b226261636b67726f756e64223a302c22666f726567726f756e64223a302c22756e736574223a307d2c22737461727465645f696e5f6261636b67726f756e64223a302c226d61785f6465707468223a302c22737061776e65645f62795f7375626167656e7473223a302c22636f6d706c65746564223a302c226661696c6564223a302c226b696c6c6564223a7b22706172656e74223a302c2275736572223a302c2273797374656d223a307d2c2272656675736564223a7b2264657074685f6c696d6974223a302c22636f6e63757272656e63795f6c696d6974223a302c22627564676574223a307d2c2262795f74797065223a7b7d7d2c227361666574795f73746f7073223a302c2269735f6572726f72223a66616c73652c226e756d5f7475726e73223a332c2273756274797065223a2273756363657373222c226170695f6572726f725f737461747573223a6e756c6c2c22726573756c74223a2254686520776f726b20697320646f6e652e5c6e5c6e2d2066697273742066696e64696e675c6e2d207365636f6e642066696e64696e67222c22747466745f6d73223a3138362c2274797065223a22726573756c74222c226475726174696f6e5f6d73223a3532352c2275756964223a2265333835363337312d326163622d346261332d386536612d656331643033373335613831222c22747466745f73747265616d5f6d73223a3138352c2274696d655f746f5f726571756573745f6d73223a3137342c2266697273745f636f6e74656e745f6672616d655f6d73223a3138352c227175657565645f7475726e5f636f756e74223a302c22726573756c745f696e646578223a302c226d6f64656c5f75736167655f73696e63655f6c6173745f726573756c74223a7b22636c617564652d6f7075732d352d36223a7b22696e707574546f6b656e73223a333030302c226f7574707574546f6b656e73223a3330302c22636163686552656164496e707574546f6b656e73223a302c2263616368654372656174696f6e496e707574546f6b656e73223a302c227765625365617263685265717565737473223a302c22636f7374555344223a302e3031383030303030303030303030303030322c22636f6e7465787457696e646f77223a313030303030302c226d61784f7574707574546f6b656e73223a3132383030302c227468696e6b696e67546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c356d496e707574546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c3168496e707574546f6b656e73223a302c2263616e6f6e6963616c4d6f64656c223a22636c617564652d6f7075732d352d36222c2270726f7669646572223a2266697273745061727479222c22636f73744261736973223a226c697374227d7d2c227772697474656e5f6174223a22323032362d31322d32355430303a30353a31332e3539315a227d0a	\\x	\N	\N
3f04429f-a0e1-4b77-ac4b-fbfbd7bc9556	1	host-a	\\x61636320302e320a	\\x	\N	\N
19682815-ad2b-46bc-9980-6f2e422e92e6	1	host-a	\\x61636320302e310a	\\x	\N	\N
fe5fb911-bdcc-45d6-a0b7-29653e795785	1	host-a	\\x	\\x6c65617365686f6c643a206d65726765207469746c6520696e746f206c65617365686f6c642d6d65726765642f6d61696e0a6c65617365686f6c643a2072756e6e696e672074686520636865636b20227472756522206f66207469746c650a6c65617365686f6c643a206d657267656420696e746f206c65617365686f6c642d6d65726765642f6d61696e3b20636865636b207061737365640a	\N	\N
\.


--
-- Data for Name: leasehold_pauses; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_pauses (scope, value, since, source, actor, reason) FROM stdin;
kind	agent	1799488412.2678554	operator	user-a@host-a	\N
\.


--
-- Data for Name: leasehold_quotas; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_quotas (name, reserve_percent, spend_usd, used_percent, resets_at, read_at) FROM stdin;
account	20	5	\N	\N	\N
\.


--
-- Data for Name: leasehold_removed_costs; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_removed_costs (task_id, number, ended_at, name, kind, input_tokens, output_tokens, cost_usd, needs) FROM stdin;
\.


--
-- Data for Name: leasehold_replies; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_replies (task_id, conversation) FROM stdin;
3bf7e1d1-b660-40ad-adbe-faed19cb059f	3e9f0941-c379-4784-8876-7cc475bf56f7
\.


--
-- Data for Name: leasehold_results; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_results (task_id, next_id, merge_limit, merged_tip, discarded_at) FROM stdin;
fe5fb911-bdcc-45d6-a0b7-29653e795785	\N	merge:main:fb17def7	\N	\N
ce9362ad-5ea8-4bc5-ad0a-94426c2e7436	fe5fb911-bdcc-45d6-a0b7-29653e795785	\N	0e326d0b5f0f5a2062374f0a5e42b533877a5e01	\N
e20bcbe3-e631-4a18-8b23-3355a91fbf9c	\N	\N	\N	1799488419.4711576
ceaf430d-aef3-4074-a32a-e556ad6b610f	\N	merge:main:fa3b0860	\N	\N
0c66827e-38d0-4e62-bbd2-b0bcd1a150dc	ceaf430d-aef3-4074-a32a-e556ad6b610f	\N	\N	\N
\.


--
-- Data for Name: leasehold_schedules; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_schedules (name, cron, zone, catch_up, jitter, overlap, task, variables, stdin, created_at, next_at, paused_at, fired_at, last_task_id, note) FROM stdin;
nightly	0 2 * * *	UTC	3600	0	skip	{"spec": {"action_kind": "command", "args": {"action_command": "true"}, "execution_target": "host", "required_capabilities": ["leasehold"], "concurrency_key": null, "library_ref": null, "library_content_hash": null}, "settings": {"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}}, "name": "nightly", "priority": 0, "submitter": "user-a@host-a"}	\N	\N	1799488412.3479776	1799546400	1799488412.411888	\N	\N	\N
\.


--
-- Data for Name: leasehold_steps; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_steps (task_id, step, name, kind, attempt, begun_at, ended_at, exit_code, problem) FROM stdin;
64fab891-5e8c-44dc-8bd3-c12caa05c050	1001	\N	check	1	1799488413.1000597	1799488413.1000597	1	the check "false" ended with exit code 1
190a3700-dd5e-46ed-9c75-f1b24ed63b90	1	\N	command	1	1799488413.3347692	1799488413.3673284	0	\N
190a3700-dd5e-46ed-9c75-f1b24ed63b90	2	\N	command	1	1799488413.36735	1799488413.393298	1	\N
\.


--
-- Data for Name: leasehold_tasks; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_tasks (task_id, settings, variables, stdin, cancel_requested_at, cancel_source, cancel_actor, lease_expiries, failures, wake_at, expires_at, name, named_at, home, home_until, not_before, not_after, submitter) FROM stdin;
2a3d1bd3-ff1b-43d9-9962-a54e8732cbec	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
cedc6d8b-0f0a-4f51-bf92-05259f58f8d3	{}	\N	\N	\N	\N	\N	0	0	\N	\N	build	1799488412.5435183	\N	\N	\N	\N	user-a@host-a
b4e842d3-becd-4cc0-97ae-aa68f4fa78ef	{"env": {"COLOUR": "***b4e842d3-becd-4cc0-97ae-aa68f4fa78ef:dc43e8d7"}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
488e35a2-c1f1-4a30-980b-ccc570cbacee	{"notify": {"to": "command:tell", "attempts": 12}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
582ebfae-7b96-4764-83e8-be631bf62fca	{"notify": {"to": "command:false", "attempts": 1}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
92a4b4e8-ff9c-47a1-987b-78f7fc9b9b25	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
8687d5cd-8607-48ab-b14a-293f6bc8ff16	{"timeout": 0.1}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
ceaf430d-aef3-4074-a32a-e556ad6b610f	{"cwd": "/fixture/shop", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "7ace12ff00bba4a859ecc2856e37446928e17d7a", "name": "main", "has_uncommitted": false}}, "merge": true}	\N	\N	\N	\N	\N	0	0	\N	\N	merge:typo	1799488419.609234	\N	\N	\N	\N	user-a@host-a
64fab891-5e8c-44dc-8bd3-c12caa05c050	{"contract": {"check": {"argv": ["false"], "timeout": 60.0}}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
3bf7e1d1-b660-40ad-adbe-faed19cb059f	{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit", "reply_to": "3e9f0941-c379-4784-8876-7cc475bf56f7"}}	\N	\N	\N	\N	\N	0	0	\N	\N	again	1799488419.744735	\N	\N	\N	\N	user-a@host-a
7913df2c-df61-47dd-8710-39e7a7e91386	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
190a3700-dd5e-46ed-9c75-f1b24ed63b90	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
dfdc33e6-1d14-41b6-95c0-4d06eebc206c	{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0}}	\N	\N	\N	\N	\N	0	3	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
3e9f0941-c379-4784-8876-7cc475bf56f7	{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit"}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
0c66827e-38d0-4e62-bbd2-b0bcd1a150dc	{"cwd": "/fixture/shop", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "7ace12ff00bba4a859ecc2856e37446928e17d7a", "name": "main", "has_uncommitted": false}}}	\N	\N	\N	\N	\N	0	0	\N	\N	typo	1799488413.539308	\N	\N	\N	\N	user-a@host-a
19682815-ad2b-46bc-9980-6f2e422e92e6	{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "ea4a1af8-a478-4353-8e49-62708c2943bd"}	\N	\N	\N	\N	\N	0	0	\N	\N	sweep.1	1799488413.8403115	\N	\N	\N	\N	user-a@host-a
3f04429f-a0e1-4b77-ac4b-fbfbd7bc9556	{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "ea4a1af8-a478-4353-8e49-62708c2943bd"}	\N	\N	\N	\N	\N	0	0	\N	\N	sweep.2	1799488413.8403115	\N	\N	\N	\N	user-a@host-a
a1988d9b-54b7-42eb-90f9-f9e40702df94	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	1799488414.0547407	user-a@host-a
e20bcbe3-e631-4a18-8b23-3355a91fbf9c	{"cwd": "/fixture/shop", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "7ace12ff00bba4a859ecc2856e37446928e17d7a", "name": "main", "has_uncommitted": false}}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	boot-a:fe00:10011686	1799492014.2494462	\N	\N	user-a@host-a
ce9362ad-5ea8-4bc5-ad0a-94426c2e7436	{"cwd": "/fixture/site", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "04b15122d27c92386915c36bb9052d206a14235f", "name": "main", "has_uncommitted": false}}, "merge": true, "merge_repository": 10013282}	\N	\N	\N	\N	\N	0	0	\N	\N	title	1799488414.391503	\N	\N	\N	\N	user-a@host-a
fe5fb911-bdcc-45d6-a0b7-29653e795785	{"cwd": "/fixture/site", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "04b15122d27c92386915c36bb9052d206a14235f", "name": "main", "has_uncommitted": false}}, "merge": true}	\N	\N	\N	\N	\N	0	0	\N	\N	merge:title	1799488415.4564137	\N	\N	\N	\N	user-a@host-a
c9be2aec-0cdb-47a8-9a5e-6459c9996ecc	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
b479e555-1ce1-4f91-ab51-fb6c1466fbca	{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "afb1d59d-6d28-43f9-a3be-450c7c9d7ca0"}	\N	\N	\N	\N	\N	0	0	\N	\N	pending.1	1799488419.7969353	\N	\N	\N	\N	user-a@host-a
05e15cb5-f7c8-454d-aba2-62bc90daa135	{"retry": {"max_failures": 2, "base": 25920000.0, "cap": 25920000.0}}	\N	\N	\N	\N	\N	0	1	1821802243.9507413	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
382eec90-7cd8-40a3-81d1-6b7df702e09b	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
d6636c02-946a-4a05-aa2f-3dc2c795290a	{}	\N	\N	\N	\N	\N	0	0	2663402019.136348	\N	\N	\N	\N	\N	2663402019.136348	\N	user-a@host-a
5856e043-a742-4ee1-8621-952fa592be75	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
3862074e-0334-4aa9-af7e-9127c300521b	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
9c35dd24-2b69-4856-8156-10174ba8ae4a	{"env": {"COLOUR": "***9c35dd24-2b69-4856-8156-10174ba8ae4a:1bcb66a6"}, "timeout": 3600.0}	{"COLOUR": "blue"}	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
f4481530-5de9-4a61-8bfe-e53428a5966f	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
f495d2fc-a42d-400d-9dd7-8910ca13f0f2	{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "afb1d59d-6d28-43f9-a3be-450c7c9d7ca0"}	\N	\N	\N	\N	\N	0	0	\N	\N	pending.2	1799488419.7969353	\N	\N	\N	\N	user-a@host-a
\.


--
-- Data for Name: leasehold_transition_keys; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_transition_keys (task_id, key, content_hash, transition_id, event_id, previous_status, status, created_at) FROM stdin;
\.


--
-- Data for Name: leasehold_workers; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_workers (worker_id, kinds, commands, lease_ttl, machine, trouble, left_at, concurrency, wanted_concurrency, host, version, committed_at, gpus) FROM stdin;
2d924c47:0ef7843b	["claude", "command", "workflow"]	["claude", "false", "sh", "sleep", "tell", "true"]	10	boot-a:fe00:10011686	\N	\N	4	\N	host-a	0.4.0	\N	\N
\.


--
-- Data for Name: leasehold_worktrees; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_worktrees (task_id, attempt, tree_id, host_id, host, repository, path, base, base_name, branch, head, is_committed, files, insertions, deletions, state, kept_reason, kept_bytes, updated_at, diff) FROM stdin;
0c66827e-38d0-4e62-bbd2-b0bcd1a150dc	1	0c66827e-38d0-4e62-bbd2-b0bcd1a150dc	2d924c47	host-a	/fixture/shop	/fixture/state/worktrees/0c66827e-74e9a647	7ace12ff00bba4a859ecc2856e37446928e17d7a	main	leasehold/typo	1c4a44dd20cad984c6245bdded515820e0c7dbf6	1	1	1	1	removed	\N	\N	1799488414.8878448	{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "README", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/README b/README\\nindex 16984df..41d25f5 100644\\n--- a/README\\n+++ b/README\\n@@ -1 +1 @@\\n-teh\\n+the\\n", "is_truncated": false}
e20bcbe3-e631-4a18-8b23-3355a91fbf9c	1	e20bcbe3-e631-4a18-8b23-3355a91fbf9c	2d924c47	host-a	/fixture/shop	/fixture/state/worktrees/e20bcbe3-9e0a06f3	7ace12ff00bba4a859ecc2856e37446928e17d7a	main	leasehold/e20bcbe3	6ce348e05562ba71a51b57b3e474b23c5a0dbe48	1	1	0	0	removed	\N	\N	1799488414.9525445	{"stat": {"files": 1, "insertions": 0, "deletions": 0}, "files": [{"path": "broken", "old_path": null, "insertions": 0, "deletions": 0}], "patch": "diff --git a/broken b/broken\\nnew file mode 100644\\nindex 0000000..e69de29\\n", "is_truncated": false}
ce9362ad-5ea8-4bc5-ad0a-94426c2e7436	1	ce9362ad-5ea8-4bc5-ad0a-94426c2e7436	2d924c47	host-a	/fixture/site	/fixture/state/worktrees/ce9362ad-baf2ecaf	04b15122d27c92386915c36bb9052d206a14235f	main	leasehold/title	4943519874b1695006edba96e7ae412923ecd314	1	1	1	1	removed	\N	\N	1799488415.4387126	{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "index", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/index b/index\\nindex 5e72f75..2fd89ce 100644\\n--- a/index\\n+++ b/index\\n@@ -1 +1 @@\\n-home\\n+Home\\n", "is_truncated": false}
\.


--
-- Data for Name: schedule_runs; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.schedule_runs (id, schedule_id, invocation_id, trigger_context, action_kind, action_args, status, exit_code, chain_parent_id, chain_depth, fired_at, ended_at, error_detail, created_at, updated_at, status_reason_code, status_reason_summary, status_evidence_refs, queued_at, leased_by, lease_expires_at, concurrency_key, lease_attempts, required_capabilities, execution_target, library_ref, library_content_hash) FROM stdin;
2a3d1bd3-ff1b-43d9-9962-a54e8732cbec	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo hello"]}	completed	0	\N	0	1799488412.461755	1799488412.5368361	\N	1799488412.461755	1799488412.5368361	run.completed.ok	task execution completed	[]	11799488412.461756	2d924c47:0ef7843b	1799488422.501613	\N	1	["leasehold"]	host	\N	\N
cedc6d8b-0f0a-4f51-bf92-05259f58f8d3	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1799488412.5435183	1799488412.6451576	\N	1799488412.5435183	1799488412.6451576	run.completed.ok	task execution completed	[]	11799488412.543518	2d924c47:0ef7843b	1799488422.593889	\N	1	["limit:account"]	host	\N	\N
b4e842d3-becd-4cc0-97ae-aa68f4fa78ef	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1799488412.6103103	1799488412.6734636	\N	1799488412.6103103	1799488412.6734636	run.completed.ok	task execution completed	[]	11799488412.61031	2d924c47:0ef7843b	1799488422.659632	\N	1	["leasehold"]	host	\N	\N
488e35a2-c1f1-4a30-980b-ccc570cbacee	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "exit 7"]}	failed	7	\N	0	1799488412.6897433	1799488412.7767227	exit code 7	1799488412.6897433	1799488412.7767227	run.failed.exit_nonzero	exit code 7	[]	11799488412.689743	2d924c47:0ef7843b	1799488422.739617	\N	1	["leasehold"]	host	\N	\N
582ebfae-7b96-4764-83e8-be631bf62fca	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1799488412.7320693	1799488412.792832	\N	1799488412.7320693	1799488412.792832	run.completed.ok	task execution completed	[]	11799488412.732069	2d924c47:0ef7843b	1799488422.760251	\N	1	["leasehold"]	host	\N	\N
92a4b4e8-ff9c-47a1-987b-78f7fc9b9b25	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}	failed	-9	\N	0	1799488412.816946	1799488412.870336	exit code -9	1799488412.816946	1799488412.870336	run.failed.exit_nonzero	exit code -9	[]	11799488412.816946	2d924c47:0ef7843b	1799488422.852723	\N	1	["leasehold"]	host	\N	\N
8687d5cd-8607-48ab-b14a-293f6bc8ff16	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "sleep 60"]}	timed_out	\N	\N	0	1799488412.954826	1799488413.1263456	\N	1799488412.954826	1799488413.1263456	run.timed_out.deadline	the task took longer than its 0.1 s	[]	11799488412.954826	2d924c47:0ef7843b	1799488422.991381	\N	1	["leasehold"]	host	\N	\N
64fab891-5e8c-44dc-8bd3-c12caa05c050	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	failed	0	\N	0	1799488413.0237644	1799488413.1755435	exit code 0, but the contract is not met: the check "false" ended with exit code 1\nexit code 1	1799488413.0237644	1799488413.1755435	run.failed.contract_unmet	exit code 0, but the contract is not met: the check "false" ended with exit code 1	[]	11799488413.023764	2d924c47:0ef7843b	1799488423.057669	\N	1	["leasehold"]	host	\N	\N
dfdc33e6-1d14-41b6-95c0-4d06eebc206c	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "false"]}	failed	1	\N	0	1799488412.9023373	1799488413.260068	exit code 1	1799488412.9023373	1799488413.260068	run.failed.exit_nonzero	exit code 1	[]	11799488412.902338	2d924c47:0ef7843b	1799488423.223976	\N	3	["leasehold"]	host	\N	\N
190a3700-dd5e-46ed-9c75-f1b24ed63b90	\N	\N	{}	workflow	{"steps": [{"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "true"]}}, {"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "false"]}}]}	failed	1	\N	0	1799488413.2570462	1799488413.4422905	step 2: exit code 1	1799488413.2570462	1799488413.4422905	run.failed.exit_nonzero	step 2: exit code 1	[]	11799488413.257046	2d924c47:0ef7843b	1799488423.295492	\N	1	["leasehold"]	host	\N	\N
3e9f0941-c379-4784-8876-7cc475bf56f7	\N	\N	{}	claude	{"prompt": "hello"}	completed	0	\N	0	1799488413.375567	1799488413.586029	\N	1799488413.375567	1799488413.586029	run.completed.ok	task execution completed	[]	11799488413.375566	2d924c47:0ef7843b	1799488423.454191	\N	1	["limit:claude", "leasehold:agents"]	host	\N	\N
3f04429f-a0e1-4b77-ac4b-fbfbd7bc9556	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}	completed	0	\N	0	1799488413.8403115	1799488413.972464	\N	1799488413.8403115	1799488413.972464	run.completed.ok	task execution completed	[]	11799488413.840311	2d924c47:0ef7843b	1799488423.892532	\N	1	["leasehold", "leasehold:batches"]	host	\N	\N
19682815-ad2b-46bc-9980-6f2e422e92e6	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}	completed	0	\N	0	1799488413.8403115	1799488413.972544	\N	1799488413.8403115	1799488413.972544	run.completed.ok	task execution completed	[]	11799488413.840311	2d924c47:0ef7843b	1799488423.892273	\N	1	["leasehold", "leasehold:batches"]	host	\N	\N
a1988d9b-54b7-42eb-90f9-f9e40702df94	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	skipped	\N	\N	0	1799488413.1079364	1799488414.0748208	\N	1799488413.1079364	1799488414.0748208	run.skipped.expired	expired before it started	[]	11799488413.107937	\N	\N	\N	0	["leasehold", "nobody"]	host	\N	\N
e20bcbe3-e631-4a18-8b23-3355a91fbf9c	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "touch broken; false"]}	failed	1	\N	0	1799488413.6696324	1799488414.732599	exit code 1	1799488413.6696324	1799488414.732599	run.failed.exit_nonzero	exit code 1	[]	11799488413.669632	2d924c47:0ef7843b	1799488423.712464	\N	1	["leasehold", "leasehold:worktrees"]	local_worktree	\N	\N
0c66827e-38d0-4e62-bbd2-b0bcd1a150dc	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo the >README"]}	completed	0	\N	0	1799488413.539308	1799488414.9563885	\N	1799488413.539308	1799488414.9563885	run.completed.ok	task execution completed	[]	11799488413.539309	2d924c47:0ef7843b	1799488423.633791	\N	1	["leasehold", "leasehold:worktrees"]	local_worktree	\N	\N
ce9362ad-5ea8-4bc5-ad0a-94426c2e7436	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo Home >index"]}	completed	0	\N	0	1799488414.391503	1799488415.4604487	\N	1799488414.391503	1799488415.4604487	run.completed.ok	task execution completed	[]	11799488414.391502	2d924c47:0ef7843b	1799488425.158912	\N	1	["leasehold", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:worktrees"]	local_worktree	\N	\N
7913df2c-df61-47dd-8710-39e7a7e91386	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	cancelled	\N	\N	0	1799488413.2007282	1799488416.2222512	\N	1799488413.2007282	1799488416.2222512	run.cancelled.orchestrator	task application cancelled before lease	[]	11799488413.200727	\N	\N	\N	0	["leasehold", "nobody"]	host	\N	\N
fe5fb911-bdcc-45d6-a0b7-29653e795785	\N	\N	{}	leasehold:merge	{"task": "ce9362ad-5ea8-4bc5-ad0a-94426c2e7436", "name": "title", "base_branch": "main", "limit": "merge:main:fb17def7", "is_revert": false, "is_restored": false, "accepted": null, "repairs": 0, "obstacle": ""}	completed	0	\N	0	1799488415.4564137	1799488415.9703326	\N	1799488415.4564137	1799488415.9703326	run.completed.ok	merged into leasehold-merged/main; check passed	[]	11799488414.391502	2d924c47:0ef7843b	1799488425.503693	\N	1	["limit:merge:main:fb17def7", "leasehold", "leasehold:option:merge", "leasehold:worktrees", "leasehold:host:2d924c47"]	local_worktree	\N	\N
c9be2aec-0cdb-47a8-9a5e-6459c9996ecc	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}	failed	-9	92a4b4e8-ff9c-47a1-987b-78f7fc9b9b25	1	1799488418.5023217	1799488418.6012697	exit code -9	1799488418.5023217	1799488418.6012697	run.failed.exit_nonzero	exit code -9	[]	11799488418.502321	2d924c47:0ef7843b	1799488428.563671	\N	1	["leasehold"]	host	\N	\N
05e15cb5-f7c8-454d-aba2-62bc90daa135	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "false"]}	retry_wait	\N	\N	0	1799488418.7821193	\N	\N	1799488418.7821193	1799488418.8634377	run.retry_wait.backoff	failure 1 of 2 (exit code 1): next attempt in 22313825.1 s	[]	11799488418.78212	\N	\N	\N	1	["leasehold"]	host	\N	\N
382eec90-7cd8-40a3-81d1-6b7df702e09b	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "[ \\"$FIXTURE_ENDS\\" ] || { echo >started; sleep 60; }"]}	running	\N	\N	0	1799488419.0435777	\N	\N	1799488419.0435777	1799488419.078064	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	11799488419.043577	2d924c47:0ef7843b	1799488429.079318	\N	1	["leasehold"]	host	\N	\N
d6636c02-946a-4a05-aa2f-3dc2c795290a	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	waiting_dependency	\N	\N	0	1799488419.1720161	\N	\N	1799488419.1720161	1799488419.1720161	run.waiting_dependency.not_before	waiting for its start time	[]	11799488419.172016	\N	\N	\N	0	["leasehold"]	host	\N	\N
5856e043-a742-4ee1-8621-952fa592be75	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	queued	\N	\N	0	1799488419.217973	\N	\N	1799488419.217973	\N	\N	\N	\N	11799488419.217974	\N	\N	host-a:gpu-exclusive	0	["leasehold", "gpu-exclusive"]	host	\N	\N
3862074e-0334-4aa9-af7e-9127c300521b	\N	\N	{}	agent	{"action_prompt": "tidy up"}	queued	\N	\N	0	1799488419.2576656	\N	\N	1799488419.2576656	\N	\N	\N	\N	1799488419.2576656	\N	\N	\N	0	[]	host	\N	\N
9c35dd24-2b69-4856-8156-10174ba8ae4a	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "[ \\"$COLOUR\\" = blue ]"]}	queued	\N	\N	0	1799488419.2987318	\N	\N	1799488419.2987318	\N	\N	\N	\N	11799488419.298733	\N	\N	\N	0	["leasehold"]	host	\N	\N
f4481530-5de9-4a61-8bfe-e53428a5966f	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	waiting_dependency	\N	\N	0	1799488419.3447516	\N	\N	1799488419.3447516	1799488419.3447516	run.waiting_dependency.tasks	waiting for its dependencies	[]	11799488419.344751	\N	\N	\N	0	["leasehold"]	host	\N	\N
ceaf430d-aef3-4074-a32a-e556ad6b610f	\N	\N	{}	leasehold:merge	{"task": "0c66827e-38d0-4e62-bbd2-b0bcd1a150dc", "name": "typo", "base_branch": "main", "limit": "merge:main:fa3b0860", "is_revert": false, "is_restored": false, "accepted": "; ", "repairs": 0, "obstacle": ""}	queued	\N	\N	0	1799488419.609234	\N	\N	1799488419.609234	\N	\N	\N	\N	11799488419.609234	\N	\N	\N	0	["limit:merge:main:fa3b0860", "leasehold", "leasehold:option:merge", "leasehold:worktrees", "leasehold:host:2d924c47"]	local_worktree	\N	\N
3bf7e1d1-b660-40ad-adbe-faed19cb059f	\N	\N	{}	claude	{"prompt": "once more"}	queued	\N	\N	0	1799488419.744735	\N	\N	1799488419.744735	\N	\N	\N	\N	11799488419.744736	\N	\N	\N	0	["limit:claude", "leasehold:agents", "leasehold:host:2d924c47"]	host	\N	\N
b479e555-1ce1-4f91-ab51-fb6c1466fbca	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}	queued	\N	\N	0	1799488419.7969353	\N	\N	1799488419.7969353	\N	\N	\N	\N	11799488419.796936	\N	\N	\N	0	["limit:batch:pending:afb1d59d", "leasehold", "leasehold:batches"]	host	\N	\N
f495d2fc-a42d-400d-9dd7-8910ca13f0f2	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}	queued	\N	\N	0	1799488419.7969353	\N	\N	1799488419.7969353	\N	\N	\N	\N	11799488419.796936	\N	\N	\N	0	["limit:batch:pending:afb1d59d", "leasehold", "leasehold:batches"]	host	\N	\N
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
created_at	1799488412
\.


--
-- Data for Name: status_transitions; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, reason_summary, evidence_refs, source, actor, created_at, metadata) FROM stdin;
01a2f9de18f474da8fd3148780278dc5	schedule_run	7d6b9bf7-1c4d-4ffc-acd8-6662b4b1bbdc	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488411.8927977	{}
01a2f9de1925760580007237d402c09b	schedule_run	7d6b9bf7-1c4d-4ffc-acd8-6662b4b1bbdc	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488411.941079	{}
01a2f9de1b5377c6b2d04b39c20f89ea	schedule_run	2a3d1bd3-ff1b-43d9-9962-a54e8732cbec	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488412.4993763	{}
01a2f9de1b7870a3ae47ae4136f13aac	schedule_run	2a3d1bd3-ff1b-43d9-9962-a54e8732cbec	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488412.5368361	{}
01a2f9de1bad733cb219fca8cb8d5909	schedule_run	cedc6d8b-0f0a-4f51-bf92-05259f58f8d3	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488412.589023	{}
01a2f9de1be5729d909301be33855a18	schedule_run	cedc6d8b-0f0a-4f51-bf92-05259f58f8d3	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488412.6451576	{}
01a2f9de1bee7282a3d9c081279252ae	schedule_run	b4e842d3-becd-4cc0-97ae-aa68f4fa78ef	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488412.654864	{}
01a2f9de1c0172ff8d239eb35fc39da1	schedule_run	b4e842d3-becd-4cc0-97ae-aa68f4fa78ef	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488412.6734636	{}
01a2f9de1c42748ab27c1224ac6a1dab	schedule_run	488e35a2-c1f1-4a30-980b-ccc570cbacee	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488412.7382076	{}
01a2f9de1c5772e2b95aa67b48c6e0c0	schedule_run	582ebfae-7b96-4764-83e8-be631bf62fca	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488412.7594597	{}
01a2f9de1c687222b9e973289ff22cc1	schedule_run	488e35a2-c1f1-4a30-980b-ccc570cbacee	running	failed	run.failed.exit_nonzero	exit code 7	[]	system	task_worker	1799488412.7767227	{}
01a2f9de1c7874528a9a1897771ae516	schedule_run	582ebfae-7b96-4764-83e8-be631bf62fca	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488412.792832	{}
01a2f9de1c9773d3875687b9e2653f4d	dispatch	01a2f9de1c687222b9e973289ff22cc1	pending	delivering	dispatch.delivering.attempt	attempt 1 of 12 by 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488412.8231282	{}
01a2f9de1c987168923312b1f5e0c0ec	dispatch	01a2f9de1c7874528a9a1897771ae516	pending	delivering	dispatch.delivering.attempt	attempt 1 of 1 by 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488412.8247705	{}
01a2f9de1ca7738691587195971cff92	dispatch	01a2f9de1c7874528a9a1897771ae516	delivering	dead_letter	dispatch.dead_letter.max_attempts	exit code 1	[]	system	2d924c47:0ef7843b	1799488412.8399894	{}
01a2f9de1caf75f98fcd2a3600c55fc1	dispatch	01a2f9de1c687222b9e973289ff22cc1	delivering	delivered	dispatch.delivered.transport_ok	the receiver accepted it	[]	system	2d924c47:0ef7843b	1799488412.8476853	{}
01a2f9de1cb37345a992441b4609af01	schedule_run	92a4b4e8-ff9c-47a1-987b-78f7fc9b9b25	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488412.851483	{}
01a2f9de1cc670a29610a2f604d8f64c	schedule_run	92a4b4e8-ff9c-47a1-987b-78f7fc9b9b25	running	failed	run.failed.exit_nonzero	exit code -9	[]	system	task_worker	1799488412.870336	{}
01a2f9de1d0771ceb09c4b921f05f6bf	schedule_run	dfdc33e6-1d14-41b6-95c0-4d06eebc206c	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488412.9356315	{}
01a2f9de1d24735aa54d9d0920746f50	schedule_run	dfdc33e6-1d14-41b6-95c0-4d06eebc206c	running	retry_wait	run.retry_wait.backoff	failure 1 of 3 (exit code 1): next attempt in 0.0 s	[]	system	task_worker	1799488412.9643497	{}
01a2f9de1d2b76cf8832e749d2496a49	schedule_run	8687d5cd-8607-48ab-b14a-293f6bc8ff16	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488412.9712415	{}
01a2f9de1d58751c90cbfa1cdef8735d	schedule_run	dfdc33e6-1d14-41b6-95c0-4d06eebc206c	retry_wait	queued	run.queued.retry_due	backoff elapsed	[]	system	task_worker	1799488413.0160394	{}
01a2f9de1d807173826c641705f32a8a	schedule_run	dfdc33e6-1d14-41b6-95c0-4d06eebc206c	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488413.0560668	{}
01a2f9de1d807173826c64183179118b	schedule_run	64fab891-5e8c-44dc-8bd3-c12caa05c050	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488413.05612	{}
01a2f9de1db6747dabb3aed87c3c6558	schedule_run	dfdc33e6-1d14-41b6-95c0-4d06eebc206c	running	retry_wait	run.retry_wait.backoff	failure 2 of 3 (exit code 1): next attempt in 0.0 s	[]	system	task_worker	1799488413.1105106	{}
01a2f9de1dc677ba805b5f3349d72b83	schedule_run	8687d5cd-8607-48ab-b14a-293f6bc8ff16	running	timed_out	run.timed_out.deadline	the task took longer than its 0.1 s	[]	system	task_worker	1799488413.1263456	{}
01a2f9de1df77636bd2706a114fd6137	schedule_run	64fab891-5e8c-44dc-8bd3-c12caa05c050	running	failed	run.failed.contract_unmet	exit code 0, but the contract is not met: the check "false" ended with exit code 1	[]	system	task_worker	1799488413.1755435	{}
01a2f9de1e017213861cac91c690d32c	schedule_run	dfdc33e6-1d14-41b6-95c0-4d06eebc206c	retry_wait	queued	run.queued.retry_due	backoff elapsed	[]	system	task_worker	1799488413.1856763	{}
01a2f9de1e2770d3aa5f26251c3e8f7d	schedule_run	dfdc33e6-1d14-41b6-95c0-4d06eebc206c	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488413.2231238	{}
01a2f9de1e4c776a8db9b44ee35d4333	schedule_run	dfdc33e6-1d14-41b6-95c0-4d06eebc206c	running	failed	run.failed.exit_nonzero	exit code 1	[]	system	task_worker	1799488413.260068	{}
01a2f9de1e6e726dacb8ec8d2968a377	schedule_run	190a3700-dd5e-46ed-9c75-f1b24ed63b90	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488413.2945018	{}
01a2f9de1f0271aaae1c685dda7802b9	schedule_run	190a3700-dd5e-46ed-9c75-f1b24ed63b90	running	failed	run.failed.exit_nonzero	step 2: exit code 1	[]	system	task_worker	1799488413.4422905	{}
01a2f9de1f0a70ad9efb31bd203fc7a2	schedule_run	3e9f0941-c379-4784-8876-7cc475bf56f7	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488413.4501488	{}
01a2f9de1f927002b255c8ebefa13091	schedule_run	3e9f0941-c379-4784-8876-7cc475bf56f7	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488413.586029	{}
01a2f9de1fc0728e9a0a1fc48c301b7c	schedule_run	0c66827e-38d0-4e62-bbd2-b0bcd1a150dc	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488413.6327333	{}
01a2f9de200a7103886fb42bfa26fb3b	schedule_run	e20bcbe3-e631-4a18-8b23-3355a91fbf9c	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488413.7060652	{}
01a2f9de20bf727895b83523a7b926a2	schedule_run	19682815-ad2b-46bc-9980-6f2e422e92e6	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488413.887379	{}
01a2f9de20bf727895b8352466ce7095	schedule_run	3f04429f-a0e1-4b77-ac4b-fbfbd7bc9556	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488413.8874466	{}
01a2f9de21147133b65706966c3a3600	schedule_run	3f04429f-a0e1-4b77-ac4b-fbfbd7bc9556	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488413.972464	{}
01a2f9de21147133b6570697eca06c90	schedule_run	19682815-ad2b-46bc-9980-6f2e422e92e6	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488413.972544	{}
01a2f9de217a744fa55f693649d870b4	schedule_run	a1988d9b-54b7-42eb-90f9-f9e40702df94	queued	skipped	run.skipped.expired	expired before it started	[]	system	task_worker	1799488414.0748208	{}
01a2f9de23187589862b2e04722b0a0d	schedule_run	ce9362ad-5ea8-4bc5-ad0a-94426c2e7436	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488414.4887054	{}
01a2f9de240c731f9ad6f51694e0578d	schedule_run	e20bcbe3-e631-4a18-8b23-3355a91fbf9c	running	failed	run.failed.exit_nonzero	exit code 1	[]	system	task_worker	1799488414.732599	{}
01a2f9de24ec714e814c2d7cb398d6e7	schedule_run	0c66827e-38d0-4e62-bbd2-b0bcd1a150dc	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488414.9563885	{}
01a2f9de26e473a8843517fe926fe167	schedule_run	ce9362ad-5ea8-4bc5-ad0a-94426c2e7436	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488415.4604487	{}
01a2f9de270d7477b05ff3375aa090fc	schedule_run	fe5fb911-bdcc-45d6-a0b7-29653e795785	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488415.501578	{}
01a2f9de28e274eab345b66b0e3016a9	schedule_run	fe5fb911-bdcc-45d6-a0b7-29653e795785	running	completed	run.completed.ok	merged into leasehold-merged/main; check passed	[]	system	task_worker	1799488415.9703326	{}
01a2f9de29de74a49ae9e19031cc3021	schedule_run	7913df2c-df61-47dd-8710-39e7a7e91386	queued	cancelled	run.cancelled.orchestrator	task application cancelled before lease	[]	operator	user-a@host-a	1799488416.2222512	{}
01a2f9de3302731b80608954c152a883	schedule_run	c9be2aec-0cdb-47a8-9a5e-6459c9996ecc	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488418.5620508	{}
01a2f9de33297549a6509f42a3dcebe7	schedule_run	c9be2aec-0cdb-47a8-9a5e-6459c9996ecc	running	failed	run.failed.exit_nonzero	exit code -9	[]	system	task_worker	1799488418.6012697	{}
01a2f9de340a77da9782e7aef4382f4e	schedule_run	05e15cb5-f7c8-454d-aba2-62bc90daa135	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488418.8267236	{}
01a2f9de342f74f2b7066774dc622a47	schedule_run	05e15cb5-f7c8-454d-aba2-62bc90daa135	running	retry_wait	run.retry_wait.backoff	failure 1 of 2 (exit code 1): next attempt in 22313825.1 s	[]	system	task_worker	1799488418.8634377	{}
01a2f9de350675d2ac1aab6f68c6dcdf	schedule_run	382eec90-7cd8-40a3-81d1-6b7df702e09b	queued	running	run.started.ok	claimed by host worker 2d924c47:0ef7843b	[]	system	2d924c47:0ef7843b	1799488419.078064	{}
01a2f9de356472c2b80e90a3133e2ca7	schedule_run	d6636c02-946a-4a05-aa2f-3dc2c795290a	queued	waiting_dependency	run.waiting_dependency.not_before	waiting for its start time	[]	operator	user-a@host-a	1799488419.1720161	{}
01a2f9de361175898872b5e837b68504	schedule_run	f4481530-5de9-4a61-8bfe-e53428a5966f	queued	waiting_dependency	run.waiting_dependency.tasks	waiting for its dependencies	[]	operator	user-a@host-a	1799488419.3447516	{}
\.


--
-- Data for Name: workers; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.workers (worker_id, advertised_capabilities, execution_targets, last_heartbeat_at, leased_run_id) FROM stdin;
2d924c47:0ef7843b	["leasehold", "leasehold:formats", "leasehold:batches", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:network", "leasehold:option:no_prepare", "leasehold:option:repair", "leasehold:agents", "leasehold:worktrees", "leasehold:quotas", "leasehold:studio:2d924c47", "leasehold:host:2d924c47"]	["host"]	1799488411.8436337	\N
\.


--
-- Name: leasehold_events_number_seq; Type: SEQUENCE SET; Schema: public; Owner: -
--

SELECT pg_catalog.setval('public.leasehold_events_number_seq', 83, true);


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
-- Name: leasehold_batch_tasks leasehold_batch_tasks_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_batch_tasks
    ADD CONSTRAINT leasehold_batch_tasks_pkey PRIMARY KEY (batch_id, number);


--
-- Name: leasehold_batches leasehold_batches_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_batches
    ADD CONSTRAINT leasehold_batches_pkey PRIMARY KEY (id);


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
-- Name: leasehold_lineage leasehold_lineage_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_lineage
    ADD CONSTRAINT leasehold_lineage_pkey PRIMARY KEY (task_id);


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
-- Name: leasehold_missed_runs leasehold_missed_runs_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_missed_runs
    ADD CONSTRAINT leasehold_missed_runs_pkey PRIMARY KEY (schedule, last_at);


--
-- Name: leasehold_output_chunks leasehold_output_chunks_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_output_chunks
    ADD CONSTRAINT leasehold_output_chunks_pkey PRIMARY KEY (task_id, attempt, written);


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
-- Name: leasehold_quotas leasehold_quotas_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_quotas
    ADD CONSTRAINT leasehold_quotas_pkey PRIMARY KEY (name);


--
-- Name: leasehold_removed_costs leasehold_removed_costs_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_removed_costs
    ADD CONSTRAINT leasehold_removed_costs_pkey PRIMARY KEY (task_id, number);


--
-- Name: leasehold_replies leasehold_replies_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_replies
    ADD CONSTRAINT leasehold_replies_pkey PRIMARY KEY (task_id);


--
-- Name: leasehold_results leasehold_results_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_results
    ADD CONSTRAINT leasehold_results_pkey PRIMARY KEY (task_id);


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
-- Name: leasehold_worktrees leasehold_worktrees_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_worktrees
    ADD CONSTRAINT leasehold_worktrees_pkey PRIMARY KEY (task_id);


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
-- Name: leasehold_batch_ends; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_batch_ends ON public.leasehold_batches USING btree (ended_at);


--
-- Name: leasehold_batch_members; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_batch_members ON public.leasehold_batch_tasks USING btree (task_id);


--
-- Name: leasehold_batch_names; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_batch_names ON public.leasehold_batches USING btree (name, created_at);


--
-- Name: leasehold_batch_statuses; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_batch_statuses ON public.leasehold_batch_tasks USING btree (batch_id, status, number);


--
-- Name: leasehold_bounded_quotas; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_bounded_quotas ON public.leasehold_quotas USING btree (name) WHERE (COALESCE(reserve_percent, spend_usd) IS NOT NULL);


--
-- Name: leasehold_busy_keys; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_busy_keys ON public.schedule_runs USING btree (concurrency_key) WHERE ((status = 'running'::text) AND (concurrency_key IS NOT NULL));


--
-- Name: leasehold_children; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_children ON public.schedule_runs USING btree (chain_parent_id) WHERE (chain_parent_id IS NOT NULL);


--
-- Name: leasehold_closed_limits; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_closed_limits ON public.leasehold_limits USING btree (closed_until) WHERE (closed_until IS NOT NULL);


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
-- Name: leasehold_lineage_children; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_lineage_children ON public.leasehold_lineage USING btree (parent_id);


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
-- Name: leasehold_outbox; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_outbox ON public.dispatch_outbox USING btree (created_at, id) WHERE ((kind >= 'leasehold.message'::text) AND (kind <= 'leasehold.task_ended'::text));


--
-- Name: leasehold_outbox_due; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_outbox_due ON public.dispatch_outbox USING btree (next_attempt_at, id) WHERE ((kind = ANY (ARRAY['leasehold.task_ended'::text, 'leasehold.message'::text])) AND (status <> ALL (ARRAY['delivered'::text, 'acked'::text, 'dead_letter'::text, 'expired'::text])));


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
-- Name: leasehold_removed_spending; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_removed_spending ON public.leasehold_removed_costs USING btree (ended_at) WHERE (needs IS NOT NULL);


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
-- Name: leasehold_worktrees_of; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_worktrees_of ON public.leasehold_worktrees USING btree (tree_id);


--
-- Name: schedule_runs leasehold_batch_status; Type: TRIGGER; Schema: public; Owner: -
--

CREATE TRIGGER leasehold_batch_status AFTER UPDATE OF status ON public.schedule_runs FOR EACH ROW WHEN ((strpos((new.required_capabilities)::text, '"leasehold:batches"'::text) > 0)) EXECUTE FUNCTION public.leasehold_copy_batch_status();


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
-- Name: dispatch_outbox leasehold_named_formats; Type: TRIGGER; Schema: public; Owner: -
--

CREATE TRIGGER leasehold_named_formats BEFORE INSERT ON public.dispatch_outbox FOR EACH ROW WHEN (((new.kind = 'leasehold.task_ended'::text) AND (strpos(split_part(new.deliver_to, ':'::text, 1), '+'::text) > 0))) EXECUTE FUNCTION public.leasehold_set_message_kind();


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
-- Name: leasehold_missed_runs leasehold_missed_runs_schedule_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_missed_runs
    ADD CONSTRAINT leasehold_missed_runs_schedule_fkey FOREIGN KEY (schedule) REFERENCES public.leasehold_schedules(name) ON DELETE CASCADE;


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
-- Name: leasehold_results leasehold_results_task_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_results
    ADD CONSTRAINT leasehold_results_task_id_fkey FOREIGN KEY (task_id) REFERENCES public.schedule_runs(id) ON DELETE CASCADE;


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
-- Name: leasehold_worktrees leasehold_worktrees_task_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_worktrees
    ADD CONSTRAINT leasehold_worktrees_task_id_fkey FOREIGN KEY (task_id) REFERENCES public.schedule_runs(id) ON DELETE CASCADE;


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


