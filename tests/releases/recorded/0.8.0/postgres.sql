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
    is_cut_short integer NOT NULL,
    subject text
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
-- Name: leasehold_batch_cancels; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_batch_cancels (
    batch_id text NOT NULL COLLATE pg_catalog."C",
    source text NOT NULL,
    actor text NOT NULL
);


--
-- Name: leasehold_batch_tasks; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_batch_tasks (
    batch_id text NOT NULL COLLATE pg_catalog."C",
    number integer NOT NULL,
    task_id text NOT NULL COLLATE pg_catalog."C",
    status text NOT NULL COLLATE pg_catalog."C",
    parameters json NOT NULL,
    discarded_id text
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
    submitter text COLLATE pg_catalog."C",
    repository text,
    appended_at double precision
);


--
-- Name: leasehold_bundles; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_bundles (
    commit_id text NOT NULL COLLATE pg_catalog."C",
    base text,
    stored_at double precision NOT NULL,
    data bytea NOT NULL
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
-- Name: leasehold_submitters; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_submitters (
    submitted_at double precision NOT NULL,
    submitter text NOT NULL
);


--
-- Name: leasehold_task_pauses; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_task_pauses (
    id text NOT NULL COLLATE pg_catalog."C",
    since double precision NOT NULL,
    source text NOT NULL,
    actor text NOT NULL,
    reason text
);


--
-- Name: leasehold_task_results; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_task_results (
    task_id text NOT NULL COLLATE pg_catalog."C",
    fields json NOT NULL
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
    gpus text,
    repositories text,
    obstacles text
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
    diff json,
    remote text,
    imported_head text,
    imported_branch text,
    imported_host text,
    imported_to text,
    diff_base text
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
000-leasehold-0.2	2027-01-01 15:02:45.873509
\.


--
-- Data for Name: dispatch_outbox; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.dispatch_outbox (id, kind, deliver_to, payload, dedup_key, status, attempt, max_attempts, next_attempt_at, ack_required, ack_token, session_id, schedule_run_id, last_error, created_at, expires_at, updated_at) FROM stdin;
01a2d1c66013745c8dc29d6b5f813a5a	leasehold.task_ended	command:tell	{"type": "leasehold.task_ended", "event": "01a2d1c66013745c8dc29d6b5f813a5a", "timestamp": "2027-01-01T15:02:48.595Z", "data": {"task_id": "ee4c3e9b-eb60-41da-902f-e5d44685783f", "kind": "command", "status": "failed", "reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "created_at": 1798815768.3577924, "ended_at": 1798815768.5959125, "run_id": "ee4c3e9b-eb60-41da-902f-e5d44685783f", "name": null, "needs_attention": true, "branch": null, "diffstat": null}, "title": "Task ee4c3e9b failed", "text": "Task ee4c3e9b failed after 75 ms: exit code 7."}	leasehold.task_ended:ee4c3e9b-eb60-41da-902f-e5d44685783f	delivered	1	12	11798815783.838594	0	\N	\N	ee4c3e9b-eb60-41da-902f-e5d44685783f	\N	1798815768.5959125	\N	1798815768.8975668
01a2d1c6615070909f1119d9fe49b147	leasehold.task_ended	command:false	{"type": "leasehold.task_ended", "event": "01a2d1c6615070909f1119d9fe49b147", "timestamp": "2027-01-01T15:02:48.912Z", "data": {"task_id": "c05582a8-e1a8-4469-a95e-cf4c9a28c14e", "kind": "command", "status": "completed", "reason_code": "run.completed.ok", "exit_code": 0, "attempts": 1, "created_at": 1798815768.5504394, "ended_at": 1798815768.9122028, "run_id": "c05582a8-e1a8-4469-a95e-cf4c9a28c14e", "name": null, "needs_attention": false, "branch": null, "diffstat": null}, "title": "Task c05582a8 completed", "text": "Task c05582a8 completed in 42 ms."}	leasehold.task_ended:c05582a8-e1a8-4469-a95e-cf4c9a28c14e	dead_letter	1	1	11798815784.034029	0	\N	\N	c05582a8-e1a8-4469-a95e-cf4c9a28c14e	exit code 1	1798815768.9122028	\N	1798815769.0728838
\.


--
-- Data for Name: invocations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.invocations (id) FROM stdin;
\.


--
-- Data for Name: leasehold_agent_runs; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_agent_runs (task_id, attempt, ended_at, format, session, answer, denied, check_output, is_cut_short, subject) FROM stdin;
fc6e6410-23d3-459a-90a8-4bda50f9a414	1	1798815769.8291636	claude	894c178f-0ef8-4ab0-9469-a923df4fdecc	The work is done.\n\n- first finding\n- second finding	[]	\N	0	\N
\.


--
-- Data for Name: leasehold_attempts; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_attempts (task_id, attempt, owner, ended_at, ended_by, exit_code, signal, core_dumped, user_seconds, system_seconds, max_rss_kib, leftovers, input_tokens, output_tokens, cost_usd) FROM stdin;
e3577a6d-97fe-4b25-87c1-ed9aca44ce76	1	ff1f5889:0931571c	1798815768.2045708	task	0	\N	0	0.001551	0	6136	0	\N	\N	\N
46fac397-fabf-42d4-9d9f-d429848d554e	1	ff1f5889:0931571c	1798815768.3058572	task	0	\N	0	0	0.002244	6200	0	\N	\N	\N
5482d5ac-8468-40ff-97a2-c7936aca5384	1	ff1f5889:0931571c	1798815768.5057008	task	0	\N	0	0.001585	0	6172	0	\N	\N	\N
ee4c3e9b-eb60-41da-902f-e5d44685783f	1	ff1f5889:0931571c	1798815768.5959125	task	7	\N	0	0.001871	0	6200	0	\N	\N	\N
c05582a8-e1a8-4469-a95e-cf4c9a28c14e	1	ff1f5889:0931571c	1798815768.9122028	task	0	\N	0	0.002042	0	6200	0	\N	\N	\N
41e94a5f-01a1-421d-bdc6-821797a12a8b	1	ff1f5889:0931571c	1798815768.98315	task	\N	9	0	0.001615	0	6136	0	\N	\N	\N
d10ce3b5-cd16-46f7-a08d-d09796f6f639	1	ff1f5889:0931571c	1798815769.0130904	task	1	\N	0	0.002034	0	6172	0	\N	\N	\N
d10ce3b5-cd16-46f7-a08d-d09796f6f639	2	ff1f5889:0931571c	1798815769.1988673	task	1	\N	0	0.001983	0	6200	0	\N	\N	\N
84833af6-eaa3-41d3-92f5-32ee3fd2760c	1	ff1f5889:0931571c	1798815769.204943	timeout	\N	15	0	0	0.003251	6172	1	\N	\N	\N
351e179e-b620-4516-9a83-6c762991d661	1	ff1f5889:0931571c	1798815769.2745452	task	0	\N	0	0.00185	0.012963	32584	0	\N	\N	\N
d10ce3b5-cd16-46f7-a08d-d09796f6f639	3	ff1f5889:0931571c	1798815769.362726	task	1	\N	0	0.001987	0	6200	0	\N	\N	\N
f74df4be-b3fa-453f-affa-3edf8edfbb54	1	ff1f5889:0931571c	1798815769.7008092	task	1	\N	0	0.016416	0.007254	30976	0	\N	\N	\N
fc6e6410-23d3-459a-90a8-4bda50f9a414	1	ff1f5889:0931571c	1798815769.850005	task	0	\N	0	0.014863	0.004154	6396	0	3000	300	0.018
76d8971b-48d9-47f1-b5f9-db85c04d114c	1	ff1f5889:0931571c	1798815770.911518	task	0	\N	0	0	0.002411	6420	0	\N	\N	\N
dc2cf8a4-97e8-4648-b4af-99f6eb45755d	1	ff1f5889:0931571c	1798815770.940874	task	0	\N	0	0.002596	0	6392	0	\N	\N	\N
9ddf9d64-a036-49ec-b2fd-597016f6901b	1	ff1f5889:0931571c	1798815771.7290666	task	0	\N	0	0.051022	0.058141	31416	0	\N	\N	\N
da38f665-b03c-4522-adfa-b7c6c8d1b398	1	ff1f5889:0931571c	1798815771.8031893	task	1	\N	0	0.040424	0.015386	29588	0	\N	\N	\N
7d630692-6cb8-40e9-a87a-5b7c41da92bf	1	ff1f5889:0931571c	1798815775.1823714	task	\N	9	0	0.001544	0	6136	0	\N	\N	\N
c930b0f7-24dc-4749-a084-15951216048e	1	ff1f5889:0931571c	1798815775.5602813	task	1	\N	0	0.001586	0	6200	0	\N	\N	\N
\.


--
-- Data for Name: leasehold_batch_cancels; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_batch_cancels (batch_id, source, actor) FROM stdin;
\.


--
-- Data for Name: leasehold_batch_tasks; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_batch_tasks (batch_id, number, task_id, status, parameters, discarded_id) FROM stdin;
5b50d608-249e-47bc-9ea3-6f820bf673d1	1	76d8971b-48d9-47f1-b5f9-db85c04d114c	completed	["1"]	\N
5b50d608-249e-47bc-9ea3-6f820bf673d1	2	dc2cf8a4-97e8-4648-b4af-99f6eb45755d	completed	["2"]	\N
74215f70-eaad-43dd-9c63-d0057cc1393d	1	2a36bf89-d60f-4aa9-a597-bf2eb280dc0e	queued	["1"]	\N
74215f70-eaad-43dd-9c63-d0057cc1393d	2	d7839ce1-b5f7-4649-9f80-b258af65afad	queued	["2"]	\N
\.


--
-- Data for Name: leasehold_batches; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_batches (id, name, description, column_names, created_at, limit_name, max_parallel, halt_after, old_failures, is_halted, notify, reopened, ended_at, ended_as, submitter, repository, appended_at) FROM stdin;
5b50d608-249e-47bc-9ea3-6f820bf673d1	sweep	echo acc 0.{n}	["n"]	1798815770.652874	\N	\N	\N	0	0	\N	0	1798815771.0374835	completed	user-a@host-a		\N
74215f70-eaad-43dd-9c63-d0057cc1393d	pending	echo acc 0.{n}	["n"]	1798815777.2251844	batch:pending:74215f70	1	\N	0	0	\N	0	\N	\N	user-a@host-a		\N
\.


--
-- Data for Name: leasehold_bundles; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_bundles (commit_id, base, stored_at, data) FROM stdin;
\.


--
-- Data for Name: leasehold_conversations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_conversations (id, session, host, directory, input_tokens, output_tokens, cost_usd) FROM stdin;
fc6e6410-23d3-459a-90a8-4bda50f9a414	894c178f-0ef8-4ab0-9469-a923df4fdecc	ff1f5889	/fixture	3000	300	0.018
\.


--
-- Data for Name: leasehold_dependencies; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_dependencies (task_id, after_id, must_complete, ended_as) FROM stdin;
e8faf7c3-0df6-4802-a7f5-459d22e964c5	3a0891d2-7a3c-436c-8a59-8ffd8b81e2ce	1	\N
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
1	997	1798815766.6750062	895df31b-2a49-4208-acab-645ab06d7354	queued	\N
2	999	1798815766.9027476	895df31b-2a49-4208-acab-645ab06d7354	\N	01a2d1c6597670bfaef440d28b742e5d
3	1000	1798815766.9950888	895df31b-2a49-4208-acab-645ab06d7354	\N	01a2d1c659d3752abb657796fefccd61
4	1007	1798815768.0647871	e3577a6d-97fe-4b25-87c1-ed9aca44ce76	queued	\N
5	1008	1798815768.1669166	e3577a6d-97fe-4b25-87c1-ed9aca44ce76	\N	01a2d1c65e677798be6a62c9edd2ff22
6	1009	1798815768.1916018	46fac397-fabf-42d4-9d9f-d429848d554e	queued	\N
7	1010	1798815768.2045708	e3577a6d-97fe-4b25-87c1-ed9aca44ce76	\N	01a2d1c65e8c75f58db8eda6b78b50ed
8	1011	1798815768.2395067	46fac397-fabf-42d4-9d9f-d429848d554e	\N	01a2d1c65eaf72b2b6d53afcc0458502
9	1012	1798815768.2816885	5482d5ac-8468-40ff-97a2-c7936aca5384	queued	\N
10	1013	1798815768.3058572	46fac397-fabf-42d4-9d9f-d429848d554e	\N	01a2d1c65ef176f989b1eccae9ff1cf2
11	1014	1798815768.3577924	ee4c3e9b-eb60-41da-902f-e5d44685783f	queued	\N
12	1015	1798815768.3606453	5482d5ac-8468-40ff-97a2-c7936aca5384	\N	01a2d1c65f28736db1d9687e56b67aa3
13	1016	1798815768.5057008	5482d5ac-8468-40ff-97a2-c7936aca5384	\N	01a2d1c65fb973cc86a6b59c1fa2c565
14	1017	1798815768.5205507	ee4c3e9b-eb60-41da-902f-e5d44685783f	\N	01a2d1c65fc8732dacbaeb924bf92f22
15	1018	1798815768.5504394	c05582a8-e1a8-4469-a95e-cf4c9a28c14e	queued	\N
16	1019	1798815768.5959125	ee4c3e9b-eb60-41da-902f-e5d44685783f	\N	01a2d1c66013745c8dc29d6b5f813a5a
17	1020	1798815768.7980988	41e94a5f-01a1-421d-bdc6-821797a12a8b	queued	\N
18	1022	1798815768.8700824	c05582a8-e1a8-4469-a95e-cf4c9a28c14e	\N	01a2d1c66126710fb91bfb261f499adb
19	1022	1798815768.8701372	41e94a5f-01a1-421d-bdc6-821797a12a8b	\N	01a2d1c66126710fb91bfb27c9593be3
20	1023	1798815768.893012	d10ce3b5-cd16-46f7-a08d-d09796f6f639	queued	\N
21	1025	1798815768.9288847	d10ce3b5-cd16-46f7-a08d-d09796f6f639	\N	01a2d1c66160745a933dde5d041b390d
22	1026	1798815768.9122028	c05582a8-e1a8-4469-a95e-cf4c9a28c14e	\N	01a2d1c6615070909f1119d9fe49b147
23	1027	1798815768.9654264	84833af6-eaa3-41d3-92f5-32ee3fd2760c	queued	\N
24	1028	1798815768.98315	41e94a5f-01a1-421d-bdc6-821797a12a8b	\N	01a2d1c661977236a8c1007a70bea9a9
25	1029	1798815769.0130904	d10ce3b5-cd16-46f7-a08d-d09796f6f639	\N	01a2d1c661b576ac8a86054afbb1afbb
26	1031	1798815769.0606682	84833af6-eaa3-41d3-92f5-32ee3fd2760c	\N	01a2d1c661e47629b2fb8ba1806105f4
27	1034	1798815769.1060982	d10ce3b5-cd16-46f7-a08d-d09796f6f639	\N	01a2d1c6621276bd8b36936992a641e8
28	1034	1798815769.103216	351e179e-b620-4516-9a83-6c762991d661	queued	\N
29	1035	1798815769.1341999	d10ce3b5-cd16-46f7-a08d-d09796f6f639	\N	01a2d1c6622e77d08b7df62e0e7a008b
30	1035	1798815769.1342533	351e179e-b620-4516-9a83-6c762991d661	\N	01a2d1c6622e77d08b7df62f71e5b10c
31	1036	1798815769.1988673	d10ce3b5-cd16-46f7-a08d-d09796f6f639	\N	01a2d1c6626e760eba507404f00e0228
32	1037	1798815769.1972141	d1ad586a-2d96-4940-99d7-e7cd58c03024	queued	\N
33	1039	1798815769.204943	84833af6-eaa3-41d3-92f5-32ee3fd2760c	\N	01a2d1c662747343ba60a5a91c9048b5
34	1040	1798815769.2469587	d10ce3b5-cd16-46f7-a08d-d09796f6f639	\N	01a2d1c6629e716b9f782cced676269e
35	1041	1798815769.2745452	351e179e-b620-4516-9a83-6c762991d661	\N	01a2d1c662ba739bad62538038b741f8
36	1042	1798815769.2987502	d10ce3b5-cd16-46f7-a08d-d09796f6f639	\N	01a2d1c662d27454ae86b3363c63a6f4
37	1043	1798815769.320324	7aee62a6-d823-4beb-bae9-0f1dbf2ae4f0	queued	\N
38	1044	1798815769.362726	d10ce3b5-cd16-46f7-a08d-d09796f6f639	\N	01a2d1c66312726fb6cff382bb17d86a
39	1045	1798815769.379613	f74df4be-b3fa-453f-affa-3edf8edfbb54	queued	\N
40	1046	1798815769.419637	f74df4be-b3fa-453f-affa-3edf8edfbb54	\N	01a2d1c6634b729e868392e58118115b
41	1050	1798815769.5473444	fc6e6410-23d3-459a-90a8-4bda50f9a414	queued	\N
42	1052	1798815769.6260188	fc6e6410-23d3-459a-90a8-4bda50f9a414	\N	01a2d1c6641a7425a2d151b4858cf47d
43	1053	1798815769.7008092	f74df4be-b3fa-453f-affa-3edf8edfbb54	\N	01a2d1c6646475c685be79de6f8c7c56
44	1054	1798815769.850005	fc6e6410-23d3-459a-90a8-4bda50f9a414	\N	01a2d1c664fa738aa35e922b79300d24
45	1055	1798815769.9185367	9ddf9d64-a036-49ec-b2fd-597016f6901b	queued	\N
46	1056	1798815769.9970505	9ddf9d64-a036-49ec-b2fd-597016f6901b	\N	01a2d1c6658d726c9564626e74ec7a0c
47	1058	1798815770.1528018	d1ad586a-2d96-4940-99d7-e7cd58c03024	\N	01a2d1c6662876edbdcce12d1a5351f9
48	1060	1798815770.414717	da38f665-b03c-4522-adfa-b7c6c8d1b398	queued	\N
49	1061	1798815770.5223289	da38f665-b03c-4522-adfa-b7c6c8d1b398	\N	01a2d1c6679a77a0a4927e2e30d5dc75
50	1062	1798815770.652874	76d8971b-48d9-47f1-b5f9-db85c04d114c	queued	\N
51	1062	1798815770.652874	dc2cf8a4-97e8-4648-b4af-99f6eb45755d	queued	\N
52	1063	1798815770.803033	76d8971b-48d9-47f1-b5f9-db85c04d114c	\N	01a2d1c668b37309869240c1429c0c76
53	1063	1798815770.80311	dc2cf8a4-97e8-4648-b4af-99f6eb45755d	\N	01a2d1c668b37309869240c258f33255
54	1064	1798815770.911518	76d8971b-48d9-47f1-b5f9-db85c04d114c	\N	01a2d1c6691f769fbefca5b6f9f76412
55	1066	1798815770.940874	dc2cf8a4-97e8-4648-b4af-99f6eb45755d	\N	01a2d1c6693c7369a5bf6b92e7243182
56	1069	1798815771.4646127	7aee62a6-d823-4beb-bae9-0f1dbf2ae4f0	\N	01a2d1c66b4872c4be87f53638e43afd
57	1071	1798815771.7290666	9ddf9d64-a036-49ec-b2fd-597016f6901b	\N	01a2d1c66c5170c4bed8e30eb7ff937a
58	1073	1798815771.8031893	da38f665-b03c-4522-adfa-b7c6c8d1b398	\N	01a2d1c66c9b7383b7a26f0ab312790d
59	1075	1798815775.0767663	7d630692-6cb8-40e9-a87a-5b7c41da92bf	queued	\N
60	1076	1798815775.1391819	7d630692-6cb8-40e9-a87a-5b7c41da92bf	\N	01a2d1c679a377bc9dedbdd341dbcef6
61	1077	1798815775.1823714	7d630692-6cb8-40e9-a87a-5b7c41da92bf	\N	01a2d1c679ce711fa6278d0554b391dc
62	1078	1798815775.4370177	c930b0f7-24dc-4749-a084-15951216048e	queued	\N
63	1079	1798815775.5247056	c930b0f7-24dc-4749-a084-15951216048e	\N	01a2d1c67b2477bea060b291a4bcfe1a
64	1080	1798815775.5602813	c930b0f7-24dc-4749-a084-15951216048e	\N	01a2d1c67b4873d9bdca70d4a416ee49
65	1081	1798815775.829677	81da7a50-ff64-47d2-bc83-d6187dd17176	queued	\N
66	1082	1798815775.8617146	81da7a50-ff64-47d2-bc83-d6187dd17176	\N	01a2d1c67c757369a88c1a4aa8c9910f
67	1083	1798815775.9604878	034b44e2-0e67-4a00-93e0-dc8c8fb3a679	queued	\N
68	1083	1798815775.9604878	034b44e2-0e67-4a00-93e0-dc8c8fb3a679	\N	01a2d1c67cd875aea63c368841ab577a
69	1084	1798815776.0261009	0f3b1219-400f-47ea-92aa-7f987264925c	queued	\N
70	1085	1798815776.0808227	9a8fb7e7-eadb-4459-90c2-980b36d21520	queued	\N
71	1086	1798815776.1484072	3a0891d2-7a3c-436c-8a59-8ffd8b81e2ce	queued	\N
72	1087	1798815776.2279937	e8faf7c3-0df6-4802-a7f5-459d22e964c5	queued	\N
73	1087	1798815776.2279937	e8faf7c3-0df6-4802-a7f5-459d22e964c5	\N	01a2d1c67de474fcbedad560ae8f9d9b
74	1090	1798815776.8035436	01cc5721-4642-43ee-9cf5-938472bb76cb	queued	\N
75	1091	1798815777.1254222	b9f099b3-4526-49a5-a0dd-8019f950e65b	queued	\N
76	1092	1798815777.2251844	2a36bf89-d60f-4aa9-a597-bf2eb280dc0e	queued	\N
77	1092	1798815777.2251844	d7839ce1-b5f7-4649-9f80-b258af65afad	queued	\N
\.


--
-- Data for Name: leasehold_keys; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_keys (key, payload_hash, task_id, created_at) FROM stdin;
gone:1	1d36b34a046fa389714a23006eb24618998ee91d857642d995a1d771445919ec	895df31b-2a49-4208-acab-645ab06d7354	1798815766.6750062
nightly:1	522bc436ddaf7d56839b145a7355c5ac8d4b2dbaf69b73211d3579d20b016153	e3577a6d-97fe-4b25-87c1-ed9aca44ce76	1798815768.0647871
\.


--
-- Data for Name: leasehold_limits; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_limits (name, slots, closed_until, reason) FROM stdin;
account	1	\N	\N
claude	\N	\N	\N
merge:main:348c9e1c	1	\N	\N
batch:pending:74215f70	1	\N	\N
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
store_id	3ce5497ec1234c6abddbb8b69fc963b3
created_at	1798815766
\.


--
-- Data for Name: leasehold_migrations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_migrations (version, run_on) FROM stdin;
20261217000001	2027-01-01 15:02:45.873509
20261217000002	2027-01-01 15:02:45.873509
20261217000003	2027-01-01 15:02:45.873509
20261223000004	2027-01-01 15:02:45.873509
20261223000005	2027-01-01 15:02:45.873509
20261224000006	2027-01-01 15:02:45.873509
20261225000007	2027-01-01 15:02:45.873509
20261225000008	2027-01-01 15:02:45.873509
20261225000009	2027-01-01 15:02:45.873509
20261226000010	2027-01-01 15:02:45.873509
20261226000011	2027-01-01 15:02:45.873509
20261226000012	2027-01-01 15:02:45.873509
20261226000013	2027-01-01 15:02:45.873509
20261226000014	2027-01-01 15:02:45.873509
20261226000015	2027-01-01 15:02:45.873509
20261226000016	2027-01-01 15:02:45.873509
20261226000017	2027-01-01 15:02:45.873509
20261227000018	2027-01-01 15:02:45.873509
20261230000019	2027-01-01 15:02:45.873509
20261230000020	2027-01-01 15:02:45.873509
20261231000021	2027-01-01 15:02:45.873509
20261231000022	2027-01-01 15:02:45.873509
20270101000023	2027-01-01 15:02:45.873509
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
e3577a6d-97fe-4b25-87c1-ed9aca44ce76	1	host-a	\\x68656c6c6f0a	\\x	\N	\N
fc6e6410-23d3-459a-90a8-4bda50f9a414	1	host-a	\\x7b2274797065223a2273797374656d222c2273756274797065223a22696e6974222c22637764223a222f70726f6a656374222c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c226d63705f73657276657273223a5b5d2c226d6f64656c223a22636c617564652d6f7075732d352d36222c227065726d697373696f6e4d6f6465223a226163636570744564697473222c226170694b6579536f75726365223a22414e5448524f5049435f4150495f4b4559222c22636c617564655f636f64655f76657273696f6e223a22322e312e333538227d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f363634393232643236333730222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a22746f6f6c5f757365222c226964223a22746f6f6c755f363634393232643236333730222c226e616d65223a225772697465222c22696e707574223a7b2266696c655f70617468223a22612e747874222c22636f6e74656e74223a2268656c6c6f5c6e227d7d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2266666439356565642d643032312d346337642d396439342d313539653533303530386630222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3234355a227d0a7b2274797065223a2275736572222c226d657373616765223a7b22726f6c65223a2275736572222c22636f6e74656e74223a5b7b22746f6f6c5f7573655f6964223a22746f6f6c755f363634393232643236333730222c2274797065223a22746f6f6c5f726573756c74222c22636f6e74656e74223a2246696c652063726561746564207375636365737366756c6c792061743a20612e747874202866696c652073746174652069732063757272656e7420696e20796f757220636f6e7465787420e28094206e6f206e65656420746f2052656164206974206261636b29227d5d7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2238363139356534362d633332392d346136662d626536312d353734383261316136333233222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3239375a222c22746f6f6c5f7573655f726573756c74223a7b2274797065223a22637265617465222c2266696c6550617468223a22612e747874222c22636f6e74656e74223a2268656c6c6f5c6e222c22737472756374757265645061746368223a5b5d2c226f726967696e616c46696c65223a6e756c6c2c22757365724d6f646966696564223a66616c73657d2c22746f6f6c5f726573756c745f6d657461223a5b7b226964223a22746f6f6c755f363634393232643236333730222c2277726974655f6b696e64223a22637265617465222c227065726d697373696f6e5f6465636973696f6e223a7b226465636973696f6e223a22616363657074222c22736f75726365223a22636f6e666967222c22726561736f6e5f74797065223a226d6f6465227d7d5d7d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f386535373833376566376163222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a22746f6f6c5f757365222c226964223a22746f6f6c755f386535373833376566376163222c226e616d65223a2242617368222c22696e707574223a7b22636f6d6d616e64223a22707974686f6e33202d63205c226f70656e285c5c5c22622e7478745c5c5c222c5c5c5c22775c5c5c22295c22227d7d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2232343234306362622d303439662d343131622d396639322d386533376234323065333032222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3333355a227d0a7b2274797065223a2275736572222c226d657373616765223a7b22726f6c65223a2275736572222c22636f6e74656e74223a5b7b22746f6f6c5f7573655f6964223a22746f6f6c755f386535373833376566376163222c2274797065223a22746f6f6c5f726573756c74222c22636f6e74656e74223a22284261736820636f6d706c657465642077697468206e6f206f757470757429222c2269735f6572726f72223a66616c73657d5d7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2265373230313039372d366637362d346164332d393437632d303130363062366538363766222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3534305a222c22746f6f6c5f7573655f726573756c74223a7b227374646f7574223a22222c22737464657272223a22222c22696e746572727570746564223a66616c73652c226973496d616765223a66616c73652c226e6f4f75747075744578706563746564223a66616c73657d2c22746f6f6c5f726573756c745f6d657461223a5b7b226964223a22746f6f6c755f386535373833376566376163222c227065726d697373696f6e5f6465636973696f6e223a7b226465636973696f6e223a22616363657074222c22736f75726365223a22636f6e666967222c22726561736f6e5f74797065223a2272756c65227d7d5d7d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f313632356434626334643030222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a2274657874222c2274657874223a2254686520776f726b20697320646f6e652e5c6e5c6e2d2066697273742066696e64696e675c6e2d207365636f6e642066696e64696e67227d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2263623961356330392d306237642d343362392d613736332d313964643930376436643238222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3537355a227d0a7b226475726174696f6e5f6170695f6d73223a37322c2273746f705f726561736f6e223a22656e645f7475726e222c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c22746f74616c5f636f73745f757364223a302e3031383030303030303030303030303030322c227573616765223a7b22696e7075745f746f6b656e73223a333030302c2263616368655f6372656174696f6e5f696e7075745f746f6b656e73223a302c2263616368655f726561645f696e7075745f746f6b656e73223a302c226f75747075745f746f6b656e73223a3330302c226f75747075745f746f6b656e735f64657461696c73223a7b227468696e6b696e675f746f6b656e73223a307d2c227365727665725f746f6f6c5f757365223a7b227765625f7365617263685f7265717565737473223a302c227765625f66657463685f7265717565737473223a307d2c22736572766963655f74696572223a227374616e64617264222c2263616368655f6372656174696f6e223a7b22657068656d6572616c5f31685f696e7075745f746f6b656e73223a302c22657068656d6572616c5f356d5f696e7075745f746f6b656e73223a307d2c22696e666572656e63655f67656f223a22222c22697465726174696f6e73223a5b5d2c227370656564223a227374616e64617264222c2266616c6c6261636b5f637265646974223a6e756c6c7d2c226d6f64656c5573616765223a7b22636c617564652d6f7075732d352d36223a7b22696e707574546f6b656e73223a333030302c226f7574707574546f6b656e73223a3330302c22636163686552656164496e707574546f6b656e73223a302c2263616368654372656174696f6e496e707574546f6b656e73223a302c227765625365617263685265717565737473223a302c22636f7374555344223a302e3031383030303030303030303030303030322c22636f6e7465787457696e646f77223a313030303030302c226d61784f7574707574546f6b656e73223a3132383030302c227468696e6b696e67546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c356d496e707574546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c3168496e707574546f6b656e73223a302c2263616e6f6e6963616c4d6f64656c223a22636c617564652d6f7075732d352d36222c2270726f7669646572223a2266697273745061727479222c22636f73744261736973223a226c697374227d7d2c227065726d697373696f6e5f64656e69616c73223a5b5d2c227465726d696e616c5f726561736f6e223a22636f6d706c65746564222c22666173745f6d6f64655f7374617465223a226f6666222c22666173745f6d6f64655f64697361626c65645f726561736f6e223a2273646b5f6f70745f696e5f7265717569726564222c227375626167656e745f7374617473223a7b22737061776e6564223a302c22726571756573746564223a7b226261636b67726f756e64223a302c22666f726567726f756e64223a302c22756e736574223a307d2c22737461727465645f696e5f6261636b67726f756e64223a302c226d61785f6465707468223a302c22737061776e65645f62795f7375626167656e7473223a302c22636f6d706c65746564223a302c226661696c6564223a302c226b696c6c6564223a7b22706172656e74223a302c2275736572223a302c2273797374656d223a307d2c2272656675736564223a7b2264657074685f6c696d6974223a302c22636f6e63757272656e63795f6c696d6974223a302c22627564676574223a307d2c2262795f74797065223a7b7d7d2c227361666574795f73746f7073223a302c2269735f6572726f72223a66616c73652c226e756d5f7475726e73223a332c2273756274797065223a2273756363657373222c226170695f6572726f725f737461747573223a6e756c6c2c22726573756c74223a2254686520776f726b20697320646f6e652e5c6e5c6e2d2066697273742066696e64696e675c6e2d207365636f6e642066696e64696e67222c22747466745f6d73223a3138362c2274797065223a22726573756c74222c226475726174696f6e5f6d73223a3532352c2275756964223a2265333835363337312d326163622d346261332d386536612d656331643033373335613831222c22747466745f73747265616d5f6d73223a3138352c2274696d655f746f5f726571756573745f6d73223a3137342c2266697273745f636f6e74656e745f6672616d655f6d73223a3138352c227175657565645f7475726e5f636f756e74223a302c22726573756c745f696e646578223a302c226d6f64656c5f75736167655f73696e63655f6c6173745f726573756c74223a7b22636c617564652d6f7075732d352d36223a7b22696e707574546f6b656e73223a333030302c226f7574707574546f6b656e73223a3330302c22636163686552656164496e707574546f6b656e73223a302c2263616368654372656174696f6e496e707574546f6b656e73223a302c227765625365617263685265717565737473223a302c22636f7374555344223a302e3031383030303030303030303030303030322c22636f6e7465787457696e646f77223a313030303030302c226d61784f7574707574546f6b656e73223a3132383030302c227468696e6b696e67546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c356d496e707574546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c3168496e707574546f6b656e73223a302c2263616e6f6e6963616c4d6f64656c223a22636c617564652d6f7075732d352d36222c2270726f7669646572223a2266697273745061727479222c22636f73744261736973223a226c697374227d7d2c227772697474656e5f6174223a22323032362d31322d32355430303a30353a31332e3539315a227d0a	\\x	\N	\N
76d8971b-48d9-47f1-b5f9-db85c04d114c	1	host-a	\\x61636320302e310a	\\x	\N	\N
dc2cf8a4-97e8-4648-b4af-99f6eb45755d	1	host-a	\\x61636320302e320a	\\x	\N	\N
\.


--
-- Data for Name: leasehold_pauses; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_pauses (scope, value, since, source, actor, reason) FROM stdin;
kind	agent	1798815767.6038864	operator	user-a@host-a	\N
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
b9f099b3-4526-49a5-a0dd-8019f950e65b	fc6e6410-23d3-459a-90a8-4bda50f9a414
\.


--
-- Data for Name: leasehold_results; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_results (task_id, next_id, merge_limit, merged_tip, discarded_at) FROM stdin;
da38f665-b03c-4522-adfa-b7c6c8d1b398	\N	\N	\N	1798815776.602603
01cc5721-4642-43ee-9cf5-938472bb76cb	\N	merge:main:348c9e1c	\N	\N
9ddf9d64-a036-49ec-b2fd-597016f6901b	01cc5721-4642-43ee-9cf5-938472bb76cb	\N	\N	\N
\.


--
-- Data for Name: leasehold_schedules; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_schedules (name, cron, zone, catch_up, jitter, overlap, task, variables, stdin, created_at, next_at, paused_at, fired_at, last_task_id, note) FROM stdin;
nightly	0 2 * * *	UTC	3600	0	skip	{"spec": {"action_kind": "command", "args": {"action_command": "true"}, "execution_target": "host", "required_capabilities": ["leasehold"], "concurrency_key": null, "library_ref": null, "library_content_hash": null}, "settings": {"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}}, "name": "nightly", "priority": 0, "submitter": "user-a@host-a"}	\N	\N	1798815767.8549438	1798855200	1798815767.971017	\N	\N	\N
\.


--
-- Data for Name: leasehold_steps; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_steps (task_id, step, name, kind, attempt, begun_at, ended_at, exit_code, problem) FROM stdin;
351e179e-b620-4516-9a83-6c762991d661	1001	\N	check	1	1798815769.2027726	1798815769.2027726	1	the check "false" ended with exit code 1
f74df4be-b3fa-453f-affa-3edf8edfbb54	1	\N	command	1	1798815769.4753976	1798815769.5269544	0	\N
f74df4be-b3fa-453f-affa-3edf8edfbb54	2	\N	command	1	1798815769.5269854	1798815769.5960433	1	\N
\.


--
-- Data for Name: leasehold_submitters; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_submitters (submitted_at, submitter) FROM stdin;
\.


--
-- Data for Name: leasehold_task_pauses; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_task_pauses (id, since, source, actor, reason) FROM stdin;
034b44e2-0e67-4a00-93e0-dc8c8fb3a679	1798815776.3308322	operator	user-a@host-a	\N
\.


--
-- Data for Name: leasehold_task_results; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_task_results (task_id, fields) FROM stdin;
76d8971b-48d9-47f1-b5f9-db85c04d114c	{"acc": 0.1}
dc2cf8a4-97e8-4648-b4af-99f6eb45755d	{"acc": 0.2}
\.


--
-- Data for Name: leasehold_tasks; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_tasks (task_id, settings, variables, stdin, cancel_requested_at, cancel_source, cancel_actor, lease_expiries, failures, wake_at, expires_at, name, named_at, home, home_until, not_before, not_after, submitter) FROM stdin;
e3577a6d-97fe-4b25-87c1-ed9aca44ce76	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
46fac397-fabf-42d4-9d9f-d429848d554e	{}	\N	\N	\N	\N	\N	0	0	\N	\N	build	1798815768.1916018	\N	\N	\N	\N	user-a@host-a
ee4c3e9b-eb60-41da-902f-e5d44685783f	{"notify": {"to": "command:tell", "attempts": 12}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
5482d5ac-8468-40ff-97a2-c7936aca5384	{"env": {"COLOUR": "***5482d5ac-8468-40ff-97a2-c7936aca5384:7598f9e2"}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
c05582a8-e1a8-4469-a95e-cf4c9a28c14e	{"notify": {"to": "command:false", "attempts": 1}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
41e94a5f-01a1-421d-bdc6-821797a12a8b	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
84833af6-eaa3-41d3-92f5-32ee3fd2760c	{"timeout": 0.1}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
2a36bf89-d60f-4aa9-a597-bf2eb280dc0e	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "74215f70-eaad-43dd-9c63-d0057cc1393d", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	pending.1	1798815777.2251844	\N	\N	\N	\N	user-a@host-a
351e179e-b620-4516-9a83-6c762991d661	{"contract": {"check": {"argv": ["false"], "timeout": 60.0}}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
d7839ce1-b5f7-4649-9f80-b258af65afad	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "74215f70-eaad-43dd-9c63-d0057cc1393d", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	pending.2	1798815777.2251844	\N	\N	\N	\N	user-a@host-a
7aee62a6-d823-4beb-bae9-0f1dbf2ae4f0	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
d10ce3b5-cd16-46f7-a08d-d09796f6f639	{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0}}	\N	\N	\N	\N	\N	0	3	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
f74df4be-b3fa-453f-affa-3edf8edfbb54	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
fc6e6410-23d3-459a-90a8-4bda50f9a414	{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit"}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
9ddf9d64-a036-49ec-b2fd-597016f6901b	{"cwd": "/fixture/shop", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "02a2ff852f92227255f55bae471ae70881be5c3b", "name": "main", "has_uncommitted": false}}}	\N	\N	\N	\N	\N	0	0	\N	\N	typo	1798815769.9185367	\N	\N	\N	\N	user-a@host-a
d1ad586a-2d96-4940-99d7-e7cd58c03024	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	1798815770.147144	user-a@host-a
76d8971b-48d9-47f1-b5f9-db85c04d114c	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "5b50d608-249e-47bc-9ea3-6f820bf673d1", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	sweep.1	1798815770.652874	\N	\N	\N	\N	user-a@host-a
dc2cf8a4-97e8-4648-b4af-99f6eb45755d	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "5b50d608-249e-47bc-9ea3-6f820bf673d1", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	sweep.2	1798815770.652874	\N	\N	\N	\N	user-a@host-a
da38f665-b03c-4522-adfa-b7c6c8d1b398	{"cwd": "/fixture/shop", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "02a2ff852f92227255f55bae471ae70881be5c3b", "name": "main", "has_uncommitted": false}}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	boot-a:fe00:10011087	1798819371.180646	\N	\N	user-a@host-a
7d630692-6cb8-40e9-a87a-5b7c41da92bf	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
c930b0f7-24dc-4749-a084-15951216048e	{"retry": {"max_failures": 2, "base": 25920000.0, "cap": 25920000.0}}	\N	\N	\N	\N	\N	0	1	1815429844.8752468	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
81da7a50-ff64-47d2-bc83-d6187dd17176	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
034b44e2-0e67-4a00-93e0-dc8c8fb3a679	{}	\N	\N	\N	\N	\N	0	0	2662729375.920686	\N	\N	\N	\N	\N	2662729375.920686	\N	user-a@host-a
0f3b1219-400f-47ea-92aa-7f987264925c	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
9a8fb7e7-eadb-4459-90c2-980b36d21520	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
3a0891d2-7a3c-436c-8a59-8ffd8b81e2ce	{"env": {"COLOUR": "***3a0891d2-7a3c-436c-8a59-8ffd8b81e2ce:e7209b1a"}, "timeout": 3600.0}	{"COLOUR": "blue"}	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
e8faf7c3-0df6-4802-a7f5-459d22e964c5	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
01cc5721-4642-43ee-9cf5-938472bb76cb	{"cwd": "/fixture/shop", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "02a2ff852f92227255f55bae471ae70881be5c3b", "name": "main", "has_uncommitted": false}}, "merge": true}	\N	\N	\N	\N	\N	0	0	\N	\N	merge:typo	1798815776.8035436	\N	\N	\N	\N	user-a@host-a
b9f099b3-4526-49a5-a0dd-8019f950e65b	{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit", "reply_to": "fc6e6410-23d3-459a-90a8-4bda50f9a414"}}	\N	\N	\N	\N	\N	0	0	\N	\N	again	1798815777.1254222	\N	\N	\N	\N	user-a@host-a
\.


--
-- Data for Name: leasehold_transition_keys; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_transition_keys (task_id, key, content_hash, transition_id, event_id, previous_status, status, created_at) FROM stdin;
\.


--
-- Data for Name: leasehold_workers; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_workers (worker_id, kinds, commands, lease_ttl, machine, trouble, left_at, concurrency, wanted_concurrency, host, version, committed_at, gpus, repositories, obstacles) FROM stdin;
ff1f5889:0931571c	["claude", "command", "workflow"]	["claude", "false", "sh", "sleep", "tell", "true"]	10	boot-a:fe00:10011087	\N	\N	4	\N	host-a	0.8.0	\N	\N	\N	\N
\.


--
-- Data for Name: leasehold_worktrees; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_worktrees (task_id, attempt, tree_id, host_id, host, repository, path, base, base_name, branch, head, is_committed, files, insertions, deletions, state, kept_reason, kept_bytes, updated_at, diff, remote, imported_head, imported_branch, imported_host, imported_to, diff_base) FROM stdin;
9ddf9d64-a036-49ec-b2fd-597016f6901b	1	9ddf9d64-a036-49ec-b2fd-597016f6901b	ff1f5889	host-a	/fixture/shop	/fixture/state/worktrees/9ddf9d64-016f0e11	02a2ff852f92227255f55bae471ae70881be5c3b	main	leasehold/typo	9a5e8c074aa1d7545c1bee5a33ceba708c27a2b4	1	1	1	1	removed	\N	\N	1798815771.6656768	{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "README", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/README b/README\\nindex 16984df..41d25f5 100644\\n--- a/README\\n+++ b/README\\n@@ -1 +1 @@\\n-teh\\n+the\\n", "is_truncated": false}	\N	\N	\N	\N	\N	\N
da38f665-b03c-4522-adfa-b7c6c8d1b398	1	da38f665-b03c-4522-adfa-b7c6c8d1b398	ff1f5889	host-a	/fixture/shop	/fixture/state/worktrees/da38f665-08f3342b	02a2ff852f92227255f55bae471ae70881be5c3b	main	leasehold/da38f665	3638a22e15d396c15fa5fa6e276fdd95bb2b1725	1	1	0	0	removed	\N	\N	1798815772.0120828	{"stat": {"files": 1, "insertions": 0, "deletions": 0}, "files": [{"path": "broken", "old_path": null, "insertions": 0, "deletions": 0}], "patch": "diff --git a/broken b/broken\\nnew file mode 100644\\nindex 0000000..e69de29\\n", "is_truncated": false}	\N	\N	\N	\N	\N	\N
\.


--
-- Data for Name: schedule_runs; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.schedule_runs (id, schedule_id, invocation_id, trigger_context, action_kind, action_args, status, exit_code, chain_parent_id, chain_depth, fired_at, ended_at, error_detail, created_at, updated_at, status_reason_code, status_reason_summary, status_evidence_refs, queued_at, leased_by, lease_expires_at, concurrency_key, lease_attempts, required_capabilities, execution_target, library_ref, library_content_hash) FROM stdin;
e3577a6d-97fe-4b25-87c1-ed9aca44ce76	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo hello"]}	completed	0	\N	0	1798815768.0647871	1798815768.2045708	\N	1798815768.0647871	1798815768.2045708	run.completed.ok	task execution completed	[]	11798815768.064787	ff1f5889:0931571c	1798815778.171662	\N	1	["leasehold"]	host	\N	\N
46fac397-fabf-42d4-9d9f-d429848d554e	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1798815768.1916018	1798815768.3058572	\N	1798815768.1916018	1798815768.3058572	run.completed.ok	task execution completed	[]	11798815768.1916	ff1f5889:0931571c	1798815778.259958	\N	1	["limit:account"]	host	\N	\N
5482d5ac-8468-40ff-97a2-c7936aca5384	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1798815768.2816885	1798815768.5057008	\N	1798815768.2816885	1798815768.5057008	run.completed.ok	task execution completed	[]	11798815768.281689	ff1f5889:0931571c	1798815778.462347	\N	1	["leasehold"]	host	\N	\N
ee4c3e9b-eb60-41da-902f-e5d44685783f	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "exit 7"]}	failed	7	\N	0	1798815768.3577924	1798815768.5959125	exit code 7	1798815768.3577924	1798815768.5959125	run.failed.exit_nonzero	exit code 7	[]	11798815768.357792	ff1f5889:0931571c	1798815778.523969	\N	1	["leasehold"]	host	\N	\N
c05582a8-e1a8-4469-a95e-cf4c9a28c14e	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1798815768.5504394	1798815768.9122028	\N	1798815768.5504394	1798815768.9122028	run.completed.ok	task execution completed	[]	11798815768.55044	ff1f5889:0931571c	1798815778.87145	\N	1	["leasehold"]	host	\N	\N
41e94a5f-01a1-421d-bdc6-821797a12a8b	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}	failed	-9	\N	0	1798815768.7980988	1798815768.98315	exit code -9	1798815768.7980988	1798815768.98315	run.failed.exit_nonzero	exit code -9	[]	11798815768.7981	ff1f5889:0931571c	1798815778.87173	\N	1	["leasehold"]	host	\N	\N
84833af6-eaa3-41d3-92f5-32ee3fd2760c	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "sleep 60"]}	timed_out	\N	\N	0	1798815768.9654264	1798815769.204943	\N	1798815768.9654264	1798815769.204943	run.timed_out.deadline	the task took longer than its 0.1 s	[]	11798815768.965427	ff1f5889:0931571c	1798815779.069358	\N	1	["leasehold"]	host	\N	\N
351e179e-b620-4516-9a83-6c762991d661	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	failed	0	\N	0	1798815769.103216	1798815769.2745452	exit code 0, but the contract is not met: the check "false" ended with exit code 1\nexit code 1	1798815769.103216	1798815769.2745452	run.failed.contract_unmet	exit code 0, but the contract is not met: the check "false" ended with exit code 1	[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\\"false\\"", "timeout": 60.0, "end": {"failed": 1}}}}}]	11798815769.103216	ff1f5889:0931571c	1798815779.13711	\N	1	["leasehold"]	host	\N	\N
d10ce3b5-cd16-46f7-a08d-d09796f6f639	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "false"]}	failed	1	\N	0	1798815768.893012	1798815769.362726	exit code 1	1798815768.893012	1798815769.362726	run.failed.exit_nonzero	exit code 1	[]	11798815768.893013	ff1f5889:0931571c	1798815779.306485	\N	3	["leasehold"]	host	\N	\N
f74df4be-b3fa-453f-affa-3edf8edfbb54	\N	\N	{}	workflow	{"steps": [{"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "true"]}}, {"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "false"]}}]}	failed	1	\N	0	1798815769.379613	1798815769.7008092	step 2: exit code 1	1798815769.379613	1798815769.7008092	run.failed.exit_nonzero	step 2: exit code 1	[]	11798815769.379612	ff1f5889:0931571c	1798815779.420801	\N	1	["leasehold"]	host	\N	\N
fc6e6410-23d3-459a-90a8-4bda50f9a414	\N	\N	{}	claude	{"prompt": "hello"}	completed	0	\N	0	1798815769.5473444	1798815769.850005	\N	1798815769.5473444	1798815769.850005	run.completed.ok	task execution completed	[]	11798815769.547344	ff1f5889:0931571c	1798815779.636046	\N	1	["limit:claude", "leasehold:agents"]	host	\N	\N
d1ad586a-2d96-4940-99d7-e7cd58c03024	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	skipped	\N	\N	0	1798815769.1972141	1798815770.1528018	\N	1798815769.1972141	1798815770.1528018	run.skipped.expired	expired before it started	[]	11798815769.197214	\N	\N	\N	0	["leasehold", "nobody"]	host	\N	\N
76d8971b-48d9-47f1-b5f9-db85c04d114c	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}	completed	0	\N	0	1798815770.652874	1798815770.911518	\N	1798815770.652874	1798815770.911518	run.completed.ok	task execution completed	[]	11798815770.652874	ff1f5889:0931571c	1798815780.810728	\N	1	["leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
dc2cf8a4-97e8-4648-b4af-99f6eb45755d	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}	completed	0	\N	0	1798815770.652874	1798815770.940874	\N	1798815770.652874	1798815770.940874	run.completed.ok	task execution completed	[]	11798815770.652874	ff1f5889:0931571c	1798815780.811003	\N	1	["leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
7aee62a6-d823-4beb-bae9-0f1dbf2ae4f0	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	cancelled	\N	\N	0	1798815769.320324	1798815771.4646127	\N	1798815769.320324	1798815771.4646127	run.cancelled.orchestrator	task application cancelled before lease	[]	11798815769.320324	\N	\N	\N	0	["leasehold", "nobody"]	host	\N	\N
9ddf9d64-a036-49ec-b2fd-597016f6901b	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo the >README"]}	completed	0	\N	0	1798815769.9185367	1798815771.7290666	\N	1798815769.9185367	1798815771.7290666	run.completed.ok	task execution completed	[]	11798815769.918537	ff1f5889:0931571c	1798815780.139751	\N	1	["leasehold", "leasehold:worktrees"]	local_worktree	\N	\N
da38f665-b03c-4522-adfa-b7c6c8d1b398	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "touch broken; false"]}	failed	1	\N	0	1798815770.414717	1798815771.8031893	exit code 1	1798815770.414717	1798815771.8031893	run.failed.exit_nonzero	exit code 1	[]	11798815770.414717	ff1f5889:0931571c	1798815780.52822	\N	1	["leasehold", "leasehold:worktrees"]	local_worktree	\N	\N
7d630692-6cb8-40e9-a87a-5b7c41da92bf	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}	failed	-9	41e94a5f-01a1-421d-bdc6-821797a12a8b	1	1798815775.0767663	1798815775.1823714	exit code -9	1798815775.0767663	1798815775.1823714	run.failed.exit_nonzero	exit code -9	[]	11798815775.076767	ff1f5889:0931571c	1798815785.142052	\N	1	["leasehold"]	host	\N	\N
c930b0f7-24dc-4749-a084-15951216048e	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "false"]}	retry_wait	\N	\N	0	1798815775.4370177	\N	\N	1798815775.4370177	1798815775.5602813	run.retry_wait.backoff	failure 1 of 2 (exit code 1): next attempt in 16614069.3 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	11798815775.437017	\N	\N	\N	1	["leasehold"]	host	\N	\N
81da7a50-ff64-47d2-bc83-d6187dd17176	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "[ \\"$FIXTURE_ENDS\\" ] || { echo >started; sleep 60; }"]}	running	\N	\N	0	1798815775.829677	\N	\N	1798815775.829677	1798815775.8617146	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	11798815775.829678	ff1f5889:0931571c	1798815785.863426	\N	1	["leasehold"]	host	\N	\N
0f3b1219-400f-47ea-92aa-7f987264925c	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	queued	\N	\N	0	1798815776.0261009	\N	\N	1798815776.0261009	\N	\N	\N	\N	11798815776.0261	\N	\N	host-a:gpu-exclusive	0	["leasehold", "gpu-exclusive"]	host	\N	\N
9a8fb7e7-eadb-4459-90c2-980b36d21520	\N	\N	{}	agent	{"action_prompt": "tidy up"}	queued	\N	\N	0	1798815776.0808227	\N	\N	1798815776.0808227	\N	\N	\N	\N	1798815776.0808227	\N	\N	\N	0	[]	host	\N	\N
3a0891d2-7a3c-436c-8a59-8ffd8b81e2ce	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "[ \\"$COLOUR\\" = blue ]"]}	queued	\N	\N	0	1798815776.1484072	\N	\N	1798815776.1484072	\N	\N	\N	\N	11798815776.148407	\N	\N	\N	0	["leasehold"]	host	\N	\N
e8faf7c3-0df6-4802-a7f5-459d22e964c5	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	waiting_dependency	\N	\N	0	1798815776.2279937	\N	\N	1798815776.2279937	1798815776.2279937	run.waiting_dependency.tasks	waiting for its dependencies	[]	11798815776.227993	\N	\N	\N	0	["leasehold"]	host	\N	\N
034b44e2-0e67-4a00-93e0-dc8c8fb3a679	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	waiting_dependency	\N	\N	0	1798815775.9604878	\N	\N	1798815775.9604878	1798815775.9604878	run.waiting_dependency.not_before	waiting for its start time	[]	11798815775.960487	\N	\N	\N	0	["leasehold", "leasehold:paused"]	host	\N	\N
01cc5721-4642-43ee-9cf5-938472bb76cb	\N	\N	{}	leasehold:merge	{"task": "9ddf9d64-a036-49ec-b2fd-597016f6901b", "name": "typo", "base_branch": "main", "limit": "merge:main:348c9e1c", "is_revert": false, "is_restored": false, "accepted": "", "repairs": 0, "obstacle": ""}	queued	\N	\N	0	1798815776.8035436	\N	\N	1798815776.8035436	\N	\N	\N	\N	11798815776.803543	\N	\N	\N	0	["limit:merge:main:348c9e1c", "leasehold", "leasehold:option:merge", "leasehold:worktrees", "leasehold:host:ff1f5889"]	local_worktree	\N	\N
b9f099b3-4526-49a5-a0dd-8019f950e65b	\N	\N	{}	claude	{"prompt": "once more"}	queued	\N	\N	0	1798815777.1254222	\N	\N	1798815777.1254222	\N	\N	\N	\N	11798815777.125422	\N	\N	\N	0	["limit:claude", "leasehold:agents", "leasehold:host:ff1f5889"]	host	\N	\N
2a36bf89-d60f-4aa9-a597-bf2eb280dc0e	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}	queued	\N	\N	0	1798815777.2251844	\N	\N	1798815777.2251844	\N	\N	\N	\N	11798815777.225185	\N	\N	\N	0	["limit:batch:pending:74215f70", "leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
d7839ce1-b5f7-4649-9f80-b258af65afad	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}	queued	\N	\N	0	1798815777.2251844	\N	\N	1798815777.2251844	\N	\N	\N	\N	11798815777.225185	\N	\N	\N	0	["limit:batch:pending:74215f70", "leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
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
created_at	1798815766
\.


--
-- Data for Name: status_transitions; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, reason_summary, evidence_refs, source, actor, created_at, metadata) FROM stdin;
01a2d1c6597670bfaef440d28b742e5d	schedule_run	895df31b-2a49-4208-acab-645ab06d7354	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815766.9027476	{}
01a2d1c659d3752abb657796fefccd61	schedule_run	895df31b-2a49-4208-acab-645ab06d7354	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798815766.9950888	{}
01a2d1c65e677798be6a62c9edd2ff22	schedule_run	e3577a6d-97fe-4b25-87c1-ed9aca44ce76	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815768.1669166	{}
01a2d1c65e8c75f58db8eda6b78b50ed	schedule_run	e3577a6d-97fe-4b25-87c1-ed9aca44ce76	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798815768.2045708	{}
01a2d1c65eaf72b2b6d53afcc0458502	schedule_run	46fac397-fabf-42d4-9d9f-d429848d554e	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815768.2395067	{}
01a2d1c65ef176f989b1eccae9ff1cf2	schedule_run	46fac397-fabf-42d4-9d9f-d429848d554e	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798815768.3058572	{}
01a2d1c65f28736db1d9687e56b67aa3	schedule_run	5482d5ac-8468-40ff-97a2-c7936aca5384	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815768.3606453	{}
01a2d1c65fb973cc86a6b59c1fa2c565	schedule_run	5482d5ac-8468-40ff-97a2-c7936aca5384	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798815768.5057008	{}
01a2d1c65fc8732dacbaeb924bf92f22	schedule_run	ee4c3e9b-eb60-41da-902f-e5d44685783f	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815768.5205507	{}
01a2d1c66013745c8dc29d6b5f813a5a	schedule_run	ee4c3e9b-eb60-41da-902f-e5d44685783f	running	failed	run.failed.exit_nonzero	exit code 7	[]	system	task_worker	1798815768.5959125	{}
01a2d1c660fc71fdb4fe96e4da095c9a	dispatch	01a2d1c66013745c8dc29d6b5f813a5a	pending	delivering	dispatch.delivering.attempt	attempt 1 of 12 by ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815768.8287013	{}
01a2d1c66126710fb91bfb261f499adb	schedule_run	c05582a8-e1a8-4469-a95e-cf4c9a28c14e	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815768.8700824	{}
01a2d1c66126710fb91bfb27c9593be3	schedule_run	41e94a5f-01a1-421d-bdc6-821797a12a8b	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815768.8701372	{}
01a2d1c6614170fe9c724b92cd2e8e7a	dispatch	01a2d1c66013745c8dc29d6b5f813a5a	delivering	delivered	dispatch.delivered.transport_ok	the receiver accepted it	[]	system	ff1f5889:0931571c	1798815768.8975668	{}
01a2d1c66160745a933dde5d041b390d	schedule_run	d10ce3b5-cd16-46f7-a08d-d09796f6f639	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815768.9288847	{}
01a2d1c6615070909f1119d9fe49b147	schedule_run	c05582a8-e1a8-4469-a95e-cf4c9a28c14e	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798815768.9122028	{}
01a2d1c661977236a8c1007a70bea9a9	schedule_run	41e94a5f-01a1-421d-bdc6-821797a12a8b	running	failed	run.failed.exit_nonzero	exit code -9	[]	system	task_worker	1798815768.98315	{}
01a2d1c661b576ac8a86054afbb1afbb	schedule_run	d10ce3b5-cd16-46f7-a08d-d09796f6f639	running	retry_wait	run.retry_wait.backoff	failure 1 of 3 (exit code 1): next attempt in 0.0 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	system	task_worker	1798815769.0130904	{}
01a2d1c661c072529e5bf3e4c2e2184e	dispatch	01a2d1c6615070909f1119d9fe49b147	pending	delivering	dispatch.delivering.attempt	attempt 1 of 1 by ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815769.0243785	{}
01a2d1c661e47629b2fb8ba1806105f4	schedule_run	84833af6-eaa3-41d3-92f5-32ee3fd2760c	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815769.0606682	{}
01a2d1c661f075acb1d7952dc392d18c	dispatch	01a2d1c6615070909f1119d9fe49b147	delivering	dead_letter	dispatch.dead_letter.max_attempts	exit code 1	[]	system	ff1f5889:0931571c	1798815769.0728838	{}
01a2d1c6621276bd8b36936992a641e8	schedule_run	d10ce3b5-cd16-46f7-a08d-d09796f6f639	retry_wait	queued	run.queued.retry_due	backoff elapsed	[]	system	task_worker	1798815769.1060982	{}
01a2d1c6622e77d08b7df62e0e7a008b	schedule_run	d10ce3b5-cd16-46f7-a08d-d09796f6f639	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815769.1341999	{}
01a2d1c6622e77d08b7df62f71e5b10c	schedule_run	351e179e-b620-4516-9a83-6c762991d661	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815769.1342533	{}
01a2d1c6626e760eba507404f00e0228	schedule_run	d10ce3b5-cd16-46f7-a08d-d09796f6f639	running	retry_wait	run.retry_wait.backoff	failure 2 of 3 (exit code 1): next attempt in 0.0 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	system	task_worker	1798815769.1988673	{}
01a2d1c662747343ba60a5a91c9048b5	schedule_run	84833af6-eaa3-41d3-92f5-32ee3fd2760c	running	timed_out	run.timed_out.deadline	the task took longer than its 0.1 s	[]	system	task_worker	1798815769.204943	{}
01a2d1c6629e716b9f782cced676269e	schedule_run	d10ce3b5-cd16-46f7-a08d-d09796f6f639	retry_wait	queued	run.queued.retry_due	backoff elapsed	[]	system	task_worker	1798815769.2469587	{}
01a2d1c662ba739bad62538038b741f8	schedule_run	351e179e-b620-4516-9a83-6c762991d661	running	failed	run.failed.contract_unmet	exit code 0, but the contract is not met: the check "false" ended with exit code 1	[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\\"false\\"", "timeout": 60.0, "end": {"failed": 1}}}}}]	system	task_worker	1798815769.2745452	{}
01a2d1c662d27454ae86b3363c63a6f4	schedule_run	d10ce3b5-cd16-46f7-a08d-d09796f6f639	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815769.2987502	{}
01a2d1c66312726fb6cff382bb17d86a	schedule_run	d10ce3b5-cd16-46f7-a08d-d09796f6f639	running	failed	run.failed.exit_nonzero	exit code 1	[]	system	task_worker	1798815769.362726	{}
01a2d1c6634b729e868392e58118115b	schedule_run	f74df4be-b3fa-453f-affa-3edf8edfbb54	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815769.419637	{}
01a2d1c6641a7425a2d151b4858cf47d	schedule_run	fc6e6410-23d3-459a-90a8-4bda50f9a414	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815769.6260188	{}
01a2d1c6646475c685be79de6f8c7c56	schedule_run	f74df4be-b3fa-453f-affa-3edf8edfbb54	running	failed	run.failed.exit_nonzero	step 2: exit code 1	[]	system	task_worker	1798815769.7008092	{}
01a2d1c664fa738aa35e922b79300d24	schedule_run	fc6e6410-23d3-459a-90a8-4bda50f9a414	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798815769.850005	{}
01a2d1c6658d726c9564626e74ec7a0c	schedule_run	9ddf9d64-a036-49ec-b2fd-597016f6901b	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815769.9970505	{}
01a2d1c6662876edbdcce12d1a5351f9	schedule_run	d1ad586a-2d96-4940-99d7-e7cd58c03024	queued	skipped	run.skipped.expired	expired before it started	[]	system	task_worker	1798815770.1528018	{}
01a2d1c6679a77a0a4927e2e30d5dc75	schedule_run	da38f665-b03c-4522-adfa-b7c6c8d1b398	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815770.5223289	{}
01a2d1c668b37309869240c1429c0c76	schedule_run	76d8971b-48d9-47f1-b5f9-db85c04d114c	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815770.803033	{}
01a2d1c668b37309869240c258f33255	schedule_run	dc2cf8a4-97e8-4648-b4af-99f6eb45755d	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815770.80311	{}
01a2d1c6691f769fbefca5b6f9f76412	schedule_run	76d8971b-48d9-47f1-b5f9-db85c04d114c	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798815770.911518	{}
01a2d1c6693c7369a5bf6b92e7243182	schedule_run	dc2cf8a4-97e8-4648-b4af-99f6eb45755d	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798815770.940874	{}
01a2d1c66b4872c4be87f53638e43afd	schedule_run	7aee62a6-d823-4beb-bae9-0f1dbf2ae4f0	queued	cancelled	run.cancelled.orchestrator	task application cancelled before lease	[]	operator	user-a@host-a	1798815771.4646127	{}
01a2d1c66c5170c4bed8e30eb7ff937a	schedule_run	9ddf9d64-a036-49ec-b2fd-597016f6901b	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798815771.7290666	{}
01a2d1c66c9b7383b7a26f0ab312790d	schedule_run	da38f665-b03c-4522-adfa-b7c6c8d1b398	running	failed	run.failed.exit_nonzero	exit code 1	[]	system	task_worker	1798815771.8031893	{}
01a2d1c679a377bc9dedbdd341dbcef6	schedule_run	7d630692-6cb8-40e9-a87a-5b7c41da92bf	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815775.1391819	{}
01a2d1c679ce711fa6278d0554b391dc	schedule_run	7d630692-6cb8-40e9-a87a-5b7c41da92bf	running	failed	run.failed.exit_nonzero	exit code -9	[]	system	task_worker	1798815775.1823714	{}
01a2d1c67b2477bea060b291a4bcfe1a	schedule_run	c930b0f7-24dc-4749-a084-15951216048e	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815775.5247056	{}
01a2d1c67b4873d9bdca70d4a416ee49	schedule_run	c930b0f7-24dc-4749-a084-15951216048e	running	retry_wait	run.retry_wait.backoff	failure 1 of 2 (exit code 1): next attempt in 16614069.3 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	system	task_worker	1798815775.5602813	{}
01a2d1c67c757369a88c1a4aa8c9910f	schedule_run	81da7a50-ff64-47d2-bc83-d6187dd17176	queued	running	run.started.ok	claimed by host worker ff1f5889:0931571c	[]	system	ff1f5889:0931571c	1798815775.8617146	{}
01a2d1c67cd875aea63c368841ab577a	schedule_run	034b44e2-0e67-4a00-93e0-dc8c8fb3a679	queued	waiting_dependency	run.waiting_dependency.not_before	waiting for its start time	[]	operator	user-a@host-a	1798815775.9604878	{}
01a2d1c67de474fcbedad560ae8f9d9b	schedule_run	e8faf7c3-0df6-4802-a7f5-459d22e964c5	queued	waiting_dependency	run.waiting_dependency.tasks	waiting for its dependencies	[]	operator	user-a@host-a	1798815776.2279937	{}
\.


--
-- Data for Name: workers; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.workers (worker_id, advertised_capabilities, execution_targets, last_heartbeat_at, leased_run_id) FROM stdin;
ff1f5889:0931571c	["leasehold", "leasehold:formats", "leasehold:batches", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:metric", "leasehold:option:network", "leasehold:option:no_prepare", "leasehold:option:on_host", "leasehold:option:output_file", "leasehold:option:repair", "leasehold:option:resumes", "leasehold:option:source", "leasehold:option:squash", "leasehold:option:trust_values", "leasehold:on:host-a", "leasehold:agents", "leasehold:worktrees", "leasehold:quotas", "leasehold:studio:ff1f5889", "leasehold:host:ff1f5889"]	["host"]	1798815766.8153481	\N
\.


--
-- Name: leasehold_events_number_seq; Type: SEQUENCE SET; Schema: public; Owner: -
--

SELECT pg_catalog.setval('public.leasehold_events_number_seq', 77, true);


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
-- Name: leasehold_batch_cancels leasehold_batch_cancels_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_batch_cancels
    ADD CONSTRAINT leasehold_batch_cancels_pkey PRIMARY KEY (batch_id);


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
-- Name: leasehold_bundles leasehold_bundles_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_bundles
    ADD CONSTRAINT leasehold_bundles_pkey PRIMARY KEY (commit_id);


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
-- Name: leasehold_submitters leasehold_submitters_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_submitters
    ADD CONSTRAINT leasehold_submitters_pkey PRIMARY KEY (submitted_at);


--
-- Name: leasehold_task_pauses leasehold_task_pauses_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_task_pauses
    ADD CONSTRAINT leasehold_task_pauses_pkey PRIMARY KEY (id);


--
-- Name: leasehold_task_results leasehold_task_results_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_task_results
    ADD CONSTRAINT leasehold_task_results_pkey PRIMARY KEY (task_id);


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
-- Name: leasehold_task_results leasehold_task_results_task_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_task_results
    ADD CONSTRAINT leasehold_task_results_task_id_fkey FOREIGN KEY (task_id) REFERENCES public.schedule_runs(id) ON DELETE CASCADE;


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


