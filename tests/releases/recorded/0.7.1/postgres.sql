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
    imported_to text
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
000-leasehold-0.2	2027-01-01 02:18:27.716573
\.


--
-- Data for Name: dispatch_outbox; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.dispatch_outbox (id, kind, deliver_to, payload, dedup_key, status, attempt, max_attempts, next_attempt_at, ack_required, ack_token, session_id, schedule_run_id, last_error, created_at, expires_at, updated_at) FROM stdin;
01a2cf0a9e4475df9339f7c022272956	leasehold.task_ended	command:tell	{"type": "leasehold.task_ended", "event": "01a2cf0a9e4475df9339f7c022272956", "timestamp": "2027-01-01T02:18:29.316Z", "data": {"task_id": "9ad7a7b8-8660-41bb-8187-03caada38ca3", "kind": "command", "status": "failed", "reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "created_at": 1798769909.2362254, "ended_at": 1798769909.3161526, "run_id": "9ad7a7b8-8660-41bb-8187-03caada38ca3", "name": null, "needs_attention": true, "branch": null, "diffstat": null}, "title": "Task 9ad7a7b8 failed", "text": "Task 9ad7a7b8 failed after 40 ms: exit code 7."}	leasehold.task_ended:9ad7a7b8-8660-41bb-8187-03caada38ca3	delivered	1	12	11798769924.365746	0	\N	\N	9ad7a7b8-8660-41bb-8187-03caada38ca3	\N	1798769909.3161526	\N	1798769909.3847733
01a2cf0a9e8571beaffcdb5615e4808c	leasehold.task_ended	command:false	{"type": "leasehold.task_ended", "event": "01a2cf0a9e8571beaffcdb5615e4808c", "timestamp": "2027-01-01T02:18:29.381Z", "data": {"task_id": "c8f30e55-8dab-4271-a48c-de3d5fca2352", "kind": "command", "status": "completed", "reason_code": "run.completed.ok", "exit_code": 0, "attempts": 1, "created_at": 1798769909.3065052, "ended_at": 1798769909.3817859, "run_id": "c8f30e55-8dab-4271-a48c-de3d5fca2352", "name": null, "needs_attention": false, "branch": null, "diffstat": null}, "title": "Task c8f30e55 completed", "text": "Task c8f30e55 completed in 25 ms."}	leasehold.task_ended:c8f30e55-8dab-4271-a48c-de3d5fca2352	dead_letter	1	1	11798769924.407187	0	\N	\N	c8f30e55-8dab-4271-a48c-de3d5fca2352	exit code 1	1798769909.3817859	\N	1798769909.4183342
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
664f14d6-c223-46b1-827d-7fad0368ef8c	1	1798769909.9752495	claude	894c178f-0ef8-4ab0-9469-a923df4fdecc	The work is done.\n\n- first finding\n- second finding	[]	\N	0
\.


--
-- Data for Name: leasehold_attempts; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_attempts (task_id, attempt, owner, ended_at, ended_by, exit_code, signal, core_dumped, user_seconds, system_seconds, max_rss_kib, leftovers, input_tokens, output_tokens, cost_usd) FROM stdin;
ec035d58-5eb9-4f3e-81e7-6d03ca8eaf7b	1	6effb76d:216a4ea6	1798769909.1220143	task	0	\N	0	0	0.001436	8664	0	\N	\N	\N
dc3311c2-37af-4515-8e79-d0073f014886	1	6effb76d:216a4ea6	1798769909.1661828	task	0	\N	0	0.001421	0	8732	0	\N	\N	\N
851276a7-6f6d-4c69-8f63-850698ec09a6	1	6effb76d:216a4ea6	1798769909.2102914	task	0	\N	0	0.001543	0	8708	0	\N	\N	\N
9ad7a7b8-8660-41bb-8187-03caada38ca3	1	6effb76d:216a4ea6	1798769909.3161526	task	7	\N	0	0	0.001519	8732	0	\N	\N	\N
c8f30e55-8dab-4271-a48c-de3d5fca2352	1	6effb76d:216a4ea6	1798769909.3817859	task	0	\N	0	0	0.001926	8708	0	\N	\N	\N
fccf8f69-c9bd-44fd-9df6-0d90e56ad4f4	1	6effb76d:216a4ea6	1798769909.460716	task	\N	9	0	0.001518	0	8708	0	\N	\N	\N
f549b198-0d6f-4ff2-b1a8-cefb200e71e5	1	6effb76d:216a4ea6	1798769909.5140364	task	1	\N	0	0.001458	0	8708	0	\N	\N	\N
f549b198-0d6f-4ff2-b1a8-cefb200e71e5	2	6effb76d:216a4ea6	1798769909.6460311	task	1	\N	0	0.001345	0	8688	0	\N	\N	\N
77c95037-d13a-4f86-b4a8-c94568233abb	1	6effb76d:216a4ea6	1798769909.682741	timeout	\N	15	0	0.002548	0	8708	1	\N	\N	\N
4b82fef1-0c3f-4045-aab0-6359808bee8d	1	6effb76d:216a4ea6	1798769909.7076757	task	0	\N	0	0.002704	0.007194	37464	0	\N	\N	\N
f549b198-0d6f-4ff2-b1a8-cefb200e71e5	3	6effb76d:216a4ea6	1798769909.809219	task	1	\N	0	0.001473	0	8708	0	\N	\N	\N
455ae278-0c7a-4b6e-8722-decdacd28c23	1	6effb76d:216a4ea6	1798769909.897784	task	1	\N	0	0.002848	0.011394	34984	0	\N	\N	\N
664f14d6-c223-46b1-827d-7fad0368ef8c	1	6effb76d:216a4ea6	1798769909.977708	task	0	\N	0	0.011498	0.003635	8964	0	3000	300	0.018
d5e97722-0405-4c2d-bde7-c70d4ac13e1b	1	6effb76d:216a4ea6	1798769910.6031668	task	0	\N	0	0.001402	0	8944	0	\N	\N	\N
68078cfa-1090-4748-b288-8b35f8d7cde4	1	6effb76d:216a4ea6	1798769910.6085746	task	0	\N	0	0.001478	0	8920	0	\N	\N	\N
63d55a18-7319-48d7-bc1e-b4078dd49875	1	6effb76d:216a4ea6	1798769911.1390564	task	0	\N	0	0.051626	0.037707	35216	0	\N	\N	\N
14cb78bd-1eb8-47e5-b13e-3af4108c2f24	1	6effb76d:216a4ea6	1798769911.2208798	task	1	\N	0	0.027096	0.011628	33004	0	\N	\N	\N
cbfc6137-b830-49f3-ae46-2c2ccded0f69	1	6effb76d:216a4ea6	1798769913.6943474	task	\N	9	0	0.001474	0	8664	0	\N	\N	\N
9e458459-0aff-4353-9867-c04f65603570	1	6effb76d:216a4ea6	1798769914.0881147	task	1	\N	0	0.002017	0	8732	0	\N	\N	\N
\.


--
-- Data for Name: leasehold_batch_cancels; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_batch_cancels (batch_id, source, actor) FROM stdin;
\.


--
-- Data for Name: leasehold_batch_tasks; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_batch_tasks (batch_id, number, task_id, status, parameters) FROM stdin;
44b4b73a-3e27-490c-9f78-604005f6fef9	2	d5e97722-0405-4c2d-bde7-c70d4ac13e1b	completed	["2"]
44b4b73a-3e27-490c-9f78-604005f6fef9	1	68078cfa-1090-4748-b288-8b35f8d7cde4	completed	["1"]
0f2ddbd7-1ae5-4115-8b7a-d0f359157553	1	b3c1f26e-171d-444a-a130-106e7405200e	queued	["1"]
0f2ddbd7-1ae5-4115-8b7a-d0f359157553	2	e474ba86-87e0-4df0-9be1-6d69c535267f	queued	["2"]
\.


--
-- Data for Name: leasehold_batches; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_batches (id, name, description, column_names, created_at, limit_name, max_parallel, halt_after, old_failures, is_halted, notify, reopened, ended_at, ended_as, submitter) FROM stdin;
44b4b73a-3e27-490c-9f78-604005f6fef9	sweep	echo acc 0.{n}	["n"]	1798769910.4981148	\N	\N	\N	0	0	\N	0	1798769910.6594126	completed	user-a@host-a
0f2ddbd7-1ae5-4115-8b7a-d0f359157553	pending	echo acc 0.{n}	["n"]	1798769915.6831653	batch:pending:0f2ddbd7	1	\N	0	0	\N	0	\N	\N	user-a@host-a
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
664f14d6-c223-46b1-827d-7fad0368ef8c	894c178f-0ef8-4ab0-9469-a923df4fdecc	6effb76d	/fixture	3000	300	0.018
\.


--
-- Data for Name: leasehold_dependencies; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_dependencies (task_id, after_id, must_complete, ended_as) FROM stdin;
e97a9b64-1240-4167-abb5-2af729c73523	5fdc439a-13b6-4689-881b-ca186df12b9f	1	\N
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
1	883	1798769908.255235	2e138dc8-7d18-4269-a1c1-0ce0102c4af2	queued	\N
2	885	1798769908.3780391	2e138dc8-7d18-4269-a1c1-0ce0102c4af2	\N	01a2cf0a9a9a73a9a18f4bbd46db5924
3	886	1798769908.4206238	2e138dc8-7d18-4269-a1c1-0ce0102c4af2	\N	01a2cf0a9ac470b48e1ec134b4c43d6f
4	893	1798769909.0468915	ec035d58-5eb9-4f3e-81e7-6d03ca8eaf7b	queued	\N
5	894	1798769909.0950696	ec035d58-5eb9-4f3e-81e7-6d03ca8eaf7b	\N	01a2cf0a9d677208a763279916b15da8
6	895	1798769909.111787	dc3311c2-37af-4515-8e79-d0073f014886	queued	\N
7	896	1798769909.1220143	ec035d58-5eb9-4f3e-81e7-6d03ca8eaf7b	\N	01a2cf0a9d8277b1b71fa7edf5efe858
8	897	1798769909.1424901	dc3311c2-37af-4515-8e79-d0073f014886	\N	01a2cf0a9d96762f8fd252303dff30bf
9	898	1798769909.15975	851276a7-6f6d-4c69-8f63-850698ec09a6	queued	\N
10	899	1798769909.1661828	dc3311c2-37af-4515-8e79-d0073f014886	\N	01a2cf0a9dae755b82cec16c7c9a9718
11	900	1798769909.1850638	851276a7-6f6d-4c69-8f63-850698ec09a6	\N	01a2cf0a9dc172b9a972122f7b883eb5
12	901	1798769909.2102914	851276a7-6f6d-4c69-8f63-850698ec09a6	\N	01a2cf0a9dda76fe8d2b3e4e01d779e1
13	902	1798769909.2362254	9ad7a7b8-8660-41bb-8187-03caada38ca3	queued	\N
14	903	1798769909.275657	9ad7a7b8-8660-41bb-8187-03caada38ca3	\N	01a2cf0a9e1b7310980742f8897a9dd7
15	904	1798769909.3065052	c8f30e55-8dab-4271-a48c-de3d5fca2352	queued	\N
16	905	1798769909.3161526	9ad7a7b8-8660-41bb-8187-03caada38ca3	\N	01a2cf0a9e4475df9339f7c022272956
17	906	1798769909.3565435	c8f30e55-8dab-4271-a48c-de3d5fca2352	\N	01a2cf0a9e6c7783afcd9717cd8ae4ee
18	908	1798769909.3651338	fccf8f69-c9bd-44fd-9df6-0d90e56ad4f4	queued	\N
19	909	1798769909.3817859	c8f30e55-8dab-4271-a48c-de3d5fca2352	\N	01a2cf0a9e8571beaffcdb5615e4808c
20	912	1798769909.422295	fccf8f69-c9bd-44fd-9df6-0d90e56ad4f4	\N	01a2cf0a9eae763bb98acca766895475
21	913	1798769909.4278886	f549b198-0d6f-4ff2-b1a8-cefb200e71e5	queued	\N
22	914	1798769909.460716	fccf8f69-c9bd-44fd-9df6-0d90e56ad4f4	\N	01a2cf0a9ed47330a65303a94df9ea54
23	915	1798769909.4819143	f549b198-0d6f-4ff2-b1a8-cefb200e71e5	\N	01a2cf0a9ee973f38bc6087c686bdd4f
24	916	1798769909.4950154	77c95037-d13a-4f86-b4a8-c94568233abb	queued	\N
25	917	1798769909.5140364	f549b198-0d6f-4ff2-b1a8-cefb200e71e5	\N	01a2cf0a9f0a70e4927b985ddaaafa14
26	918	1798769909.5430923	77c95037-d13a-4f86-b4a8-c94568233abb	\N	01a2cf0a9f277599bb577902ff8f934d
27	920	1798769909.5675564	4b82fef1-0c3f-4045-aab0-6359808bee8d	queued	\N
28	919	1798769909.5691004	f549b198-0d6f-4ff2-b1a8-cefb200e71e5	\N	01a2cf0a9f41776e8d2af65e9583b34c
29	921	1798769909.6109521	f549b198-0d6f-4ff2-b1a8-cefb200e71e5	\N	01a2cf0a9f6a74f19775f7ed4cc88a2c
30	921	1798769909.610996	4b82fef1-0c3f-4045-aab0-6359808bee8d	\N	01a2cf0a9f6a74f19775f7ee7480d680
31	922	1798769909.6339328	3197a5c3-ac1c-48df-b3ef-c20d8c4e510a	queued	\N
32	923	1798769909.6460311	f549b198-0d6f-4ff2-b1a8-cefb200e71e5	\N	01a2cf0a9f8e760d95ac008040e12848
33	925	1798769909.682741	77c95037-d13a-4f86-b4a8-c94568233abb	\N	01a2cf0a9fb2709a9e21ea9463986d3f
34	926	1798769909.6932805	4bb9586d-871d-4458-823c-95cbbaf53282	queued	\N
35	927	1798769909.7076757	4b82fef1-0c3f-4045-aab0-6359808bee8d	\N	01a2cf0a9fcb74b580729c7fe295918a
36	927	1798769909.7106326	f549b198-0d6f-4ff2-b1a8-cefb200e71e5	\N	01a2cf0a9fce755e89a315443f647272
37	928	1798769909.7525933	455ae278-0c7a-4b6e-8722-decdacd28c23	queued	\N
38	929	1798769909.7625887	f549b198-0d6f-4ff2-b1a8-cefb200e71e5	\N	01a2cf0aa002702e931687b5dfd08690
39	930	1798769909.7866492	455ae278-0c7a-4b6e-8722-decdacd28c23	\N	01a2cf0aa01a742c83aa319c8564c994
40	931	1798769909.809219	f549b198-0d6f-4ff2-b1a8-cefb200e71e5	\N	01a2cf0aa0317350aadb36ed44ff1100
41	935	1798769909.866523	664f14d6-c223-46b1-827d-7fad0368ef8c	queued	\N
42	937	1798769909.8954234	664f14d6-c223-46b1-827d-7fad0368ef8c	\N	01a2cf0aa087773bb0a4c3be6764f200
43	938	1798769909.897784	455ae278-0c7a-4b6e-8722-decdacd28c23	\N	01a2cf0aa08976dba1d9ebd026fbd6c7
44	939	1798769909.977708	664f14d6-c223-46b1-827d-7fad0368ef8c	\N	01a2cf0aa0d97439a3e5baf0a6d6ef2e
45	940	1798769910.1068125	63d55a18-7319-48d7-bc1e-b4078dd49875	queued	\N
46	941	1798769910.1405149	63d55a18-7319-48d7-bc1e-b4078dd49875	\N	01a2cf0aa17c77859d6d96ad68abad7f
47	943	1798769910.3238797	14cb78bd-1eb8-47e5-b13e-3af4108c2f24	queued	\N
48	944	1798769910.3780675	14cb78bd-1eb8-47e5-b13e-3af4108c2f24	\N	01a2cf0aa26a73c09d39f736b70125dc
49	945	1798769910.4981148	68078cfa-1090-4748-b288-8b35f8d7cde4	queued	\N
50	945	1798769910.4981148	d5e97722-0405-4c2d-bde7-c70d4ac13e1b	queued	\N
51	946	1798769910.5326025	68078cfa-1090-4748-b288-8b35f8d7cde4	\N	01a2cf0aa30472139807a1c99f65f8de
52	946	1798769910.5326824	d5e97722-0405-4c2d-bde7-c70d4ac13e1b	\N	01a2cf0aa30472139807a1ca2904537a
53	948	1798769910.6031668	d5e97722-0405-4c2d-bde7-c70d4ac13e1b	\N	01a2cf0aa34b764a820cb1053dc19743
54	949	1798769910.6085746	68078cfa-1090-4748-b288-8b35f8d7cde4	\N	01a2cf0aa35070e7ae849f255ccd2308
55	950	1798769910.622003	3197a5c3-ac1c-48df-b3ef-c20d8c4e510a	\N	01a2cf0aa35e70adaed848a33ea24fa6
56	953	1798769910.9133952	4bb9586d-871d-4458-823c-95cbbaf53282	\N	01a2cf0aa48173caa3fa264b2468f952
57	955	1798769911.1390564	63d55a18-7319-48d7-bc1e-b4078dd49875	\N	01a2cf0aa56373bba95376fbad9d7ebc
58	957	1798769911.2208798	14cb78bd-1eb8-47e5-b13e-3af4108c2f24	\N	01a2cf0aa5b474ebb696ab1ae52dbccc
59	959	1798769913.6103356	cbfc6137-b830-49f3-ae46-2c2ccded0f69	queued	\N
60	960	1798769913.6514025	cbfc6137-b830-49f3-ae46-2c2ccded0f69	\N	01a2cf0aaf337693a3c75bd8d2835056
61	961	1798769913.6943474	cbfc6137-b830-49f3-ae46-2c2ccded0f69	\N	01a2cf0aaf5e76cb80b7e8e24b87dce6
62	962	1798769913.9705193	9e458459-0aff-4353-9867-c04f65603570	queued	\N
63	963	1798769914.0314405	9e458459-0aff-4353-9867-c04f65603570	\N	01a2cf0ab0af73e599a2544ac6d27773
64	964	1798769914.0881147	9e458459-0aff-4353-9867-c04f65603570	\N	01a2cf0ab0e871e9911be5f950725566
65	965	1798769914.328714	d039e98a-fa84-425d-8595-068e715eb016	queued	\N
66	966	1798769914.373963	d039e98a-fa84-425d-8595-068e715eb016	\N	01a2cf0ab2057158b500a3722fa57ee1
67	967	1798769914.4777582	25d6d049-d655-4ff8-862e-b87087500db5	queued	\N
68	967	1798769914.4777582	25d6d049-d655-4ff8-862e-b87087500db5	\N	01a2cf0ab26e758383d88c6bd1ac77fe
69	968	1798769914.553153	3af7ecad-bec9-462e-b07e-9426ccf8ca3a	queued	\N
70	969	1798769914.618491	ddff9a6b-8264-4810-ac71-3e5f2db9732b	queued	\N
71	970	1798769914.687383	5fdc439a-13b6-4689-881b-ca186df12b9f	queued	\N
72	971	1798769914.7663186	e97a9b64-1240-4167-abb5-2af729c73523	queued	\N
73	971	1798769914.7663186	e97a9b64-1240-4167-abb5-2af729c73523	\N	01a2cf0ab38e74f38135bb9dff3f20ac
74	974	1798769915.3315392	946723b5-cd7e-4a38-afdd-5d565a1c0ebd	queued	\N
75	975	1798769915.5913286	38451636-0ac1-48f5-b45a-6b527fc6ecc8	queued	\N
76	976	1798769915.6831653	b3c1f26e-171d-444a-a130-106e7405200e	queued	\N
77	976	1798769915.6831653	e474ba86-87e0-4df0-9be1-6d69c535267f	queued	\N
\.


--
-- Data for Name: leasehold_keys; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_keys (key, payload_hash, task_id, created_at) FROM stdin;
gone:1	1d36b34a046fa389714a23006eb24618998ee91d857642d995a1d771445919ec	2e138dc8-7d18-4269-a1c1-0ce0102c4af2	1798769908.255235
nightly:1	522bc436ddaf7d56839b145a7355c5ac8d4b2dbaf69b73211d3579d20b016153	ec035d58-5eb9-4f3e-81e7-6d03ca8eaf7b	1798769909.0468915
\.


--
-- Data for Name: leasehold_limits; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_limits (name, slots, closed_until, reason) FROM stdin;
account	1	\N	\N
claude	\N	\N	\N
merge:main:19a06cd5	1	\N	\N
batch:pending:0f2ddbd7	1	\N	\N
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
store_id	70ed80df077b4ab2bdb41864e0bcf562
created_at	1798769908
\.


--
-- Data for Name: leasehold_migrations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_migrations (version, run_on) FROM stdin;
20261217000001	2027-01-01 02:18:27.716573
20261217000002	2027-01-01 02:18:27.716573
20261217000003	2027-01-01 02:18:27.716573
20261223000004	2027-01-01 02:18:27.716573
20261223000005	2027-01-01 02:18:27.716573
20261224000006	2027-01-01 02:18:27.716573
20261225000007	2027-01-01 02:18:27.716573
20261225000008	2027-01-01 02:18:27.716573
20261225000009	2027-01-01 02:18:27.716573
20261226000010	2027-01-01 02:18:27.716573
20261226000011	2027-01-01 02:18:27.716573
20261226000012	2027-01-01 02:18:27.716573
20261226000013	2027-01-01 02:18:27.716573
20261226000014	2027-01-01 02:18:27.716573
20261226000015	2027-01-01 02:18:27.716573
20261226000016	2027-01-01 02:18:27.716573
20261226000017	2027-01-01 02:18:27.716573
20261227000018	2027-01-01 02:18:27.716573
20261230000019	2027-01-01 02:18:27.716573
20261230000020	2027-01-01 02:18:27.716573
20261231000021	2027-01-01 02:18:27.716573
20261231000022	2027-01-01 02:18:27.716573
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
ec035d58-5eb9-4f3e-81e7-6d03ca8eaf7b	1	host-a	\\x68656c6c6f0a	\\x	\N	\N
664f14d6-c223-46b1-827d-7fad0368ef8c	1	host-a	\\x7b2274797065223a2273797374656d222c2273756274797065223a22696e6974222c22637764223a222f70726f6a656374222c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c226d63705f73657276657273223a5b5d2c226d6f64656c223a22636c617564652d6f7075732d352d36222c227065726d697373696f6e4d6f6465223a226163636570744564697473222c226170694b6579536f75726365223a22414e5448524f5049435f4150495f4b4559222c22636c617564655f636f64655f76657273696f6e223a22322e312e333538227d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f363634393232643236333730222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a22746f6f6c5f757365222c226964223a22746f6f6c755f363634393232643236333730222c226e616d65223a225772697465222c22696e707574223a7b2266696c655f70617468223a22612e747874222c22636f6e74656e74223a2268656c6c6f5c6e227d7d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2266666439356565642d643032312d346337642d396439342d313539653533303530386630222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3234355a227d0a7b2274797065223a2275736572222c226d657373616765223a7b22726f6c65223a2275736572222c22636f6e74656e74223a5b7b22746f6f6c5f7573655f6964223a22746f6f6c755f363634393232643236333730222c2274797065223a22746f6f6c5f726573756c74222c22636f6e74656e74223a2246696c652063726561746564207375636365737366756c6c792061743a20612e747874202866696c652073746174652069732063757272656e7420696e20796f757220636f6e7465787420e28094206e6f206e65656420746f2052656164206974206261636b29227d5d7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2238363139356534362d633332392d346136662d626536312d353734383261316136333233222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3239375a222c22746f6f6c5f7573655f726573756c74223a7b2274797065223a22637265617465222c2266696c6550617468223a22612e747874222c22636f6e74656e74223a2268656c6c6f5c6e222c22737472756374757265645061746368223a5b5d2c226f726967696e616c46696c65223a6e756c6c2c22757365724d6f646966696564223a66616c73657d2c22746f6f6c5f726573756c745f6d657461223a5b7b226964223a22746f6f6c755f363634393232643236333730222c2277726974655f6b696e64223a22637265617465222c227065726d697373696f6e5f6465636973696f6e223a7b226465636973696f6e223a22616363657074222c22736f75726365223a22636f6e666967222c22726561736f6e5f74797065223a226d6f6465227d7d5d7d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f386535373833376566376163222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a22746f6f6c5f757365222c226964223a22746f6f6c755f386535373833376566376163222c226e616d65223a2242617368222c22696e707574223a7b22636f6d6d616e64223a22707974686f6e33202d63205c226f70656e285c5c5c22622e7478745c5c5c222c5c5c5c22775c5c5c22295c22227d7d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2232343234306362622d303439662d343131622d396639322d386533376234323065333032222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3333355a227d0a7b2274797065223a2275736572222c226d657373616765223a7b22726f6c65223a2275736572222c22636f6e74656e74223a5b7b22746f6f6c5f7573655f6964223a22746f6f6c755f386535373833376566376163222c2274797065223a22746f6f6c5f726573756c74222c22636f6e74656e74223a22284261736820636f6d706c657465642077697468206e6f206f757470757429222c2269735f6572726f72223a66616c73657d5d7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2265373230313039372d366637362d346164332d393437632d303130363062366538363766222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3534305a222c22746f6f6c5f7573655f726573756c74223a7b227374646f7574223a22222c22737464657272223a22222c22696e746572727570746564223a66616c73652c226973496d616765223a66616c73652c226e6f4f75747075744578706563746564223a66616c73657d2c22746f6f6c5f726573756c745f6d657461223a5b7b226964223a22746f6f6c755f386535373833376566376163222c227065726d697373696f6e5f6465636973696f6e223a7b226465636973696f6e223a22616363657074222c22736f75726365223a22636f6e666967222c22726561736f6e5f74797065223a2272756c65227d7d5d7d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f313632356434626334643030222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a2274657874222c2274657874223a2254686520776f726b20697320646f6e652e5c6e5c6e2d2066697273742066696e64696e675c6e2d207365636f6e642066696e64696e67227d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2263623961356330392d306237642d343362392d613736332d313964643930376436643238222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3537355a227d0a7b226475726174696f6e5f6170695f6d73223a37322c2273746f705f726561736f6e223a22656e645f7475726e222c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c22746f74616c5f636f73745f757364223a302e3031383030303030303030303030303030322c227573616765223a7b22696e7075745f746f6b656e73223a333030302c2263616368655f6372656174696f6e5f696e7075745f746f6b656e73223a302c2263616368655f726561645f696e7075745f746f6b656e73223a302c226f75747075745f746f6b656e73223a3330302c226f75747075745f746f6b656e735f64657461696c73223a7b227468696e6b696e675f746f6b656e73223a307d2c227365727665725f746f6f6c5f757365223a7b227765625f7365617263685f7265717565737473223a302c227765625f66657463685f7265717565737473223a307d2c22736572766963655f74696572223a227374616e64617264222c2263616368655f6372656174696f6e223a7b22657068656d6572616c5f31685f696e7075745f746f6b656e73223a302c22657068656d6572616c5f356d5f696e7075745f746f6b656e73223a307d2c22696e666572656e63655f67656f223a22222c22697465726174696f6e73223a5b5d2c227370656564223a227374616e64617264222c2266616c6c6261636b5f637265646974223a6e756c6c7d2c226d6f64656c5573616765223a7b22636c617564652d6f7075732d352d36223a7b22696e707574546f6b656e73223a333030302c226f7574707574546f6b656e73223a3330302c22636163686552656164496e707574546f6b656e73223a302c2263616368654372656174696f6e496e707574546f6b656e73223a302c227765625365617263685265717565737473223a302c22636f7374555344223a302e3031383030303030303030303030303030322c22636f6e7465787457696e646f77223a313030303030302c226d61784f7574707574546f6b656e73223a3132383030302c227468696e6b696e67546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c356d496e707574546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c3168496e707574546f6b656e73223a302c2263616e6f6e6963616c4d6f64656c223a22636c617564652d6f7075732d352d36222c2270726f7669646572223a2266697273745061727479222c22636f73744261736973223a226c697374227d7d2c227065726d697373696f6e5f64656e69616c73223a5b5d2c227465726d696e616c5f726561736f6e223a22636f6d706c65746564222c22666173745f6d6f64655f7374617465223a226f6666222c22666173745f6d6f64655f64697361626c65645f726561736f6e223a2273646b5f6f70745f696e5f7265717569726564222c227375626167656e745f7374617473223a7b22737061776e6564223a302c22726571756573746564223a7b226261636b67726f756e64223a302c22666f726567726f756e64223a302c22756e736574223a307d2c22737461727465645f696e5f6261636b67726f756e64223a302c226d61785f6465707468223a302c22737061776e65645f62795f7375626167656e7473223a302c22636f6d706c65746564223a302c226661696c6564223a302c226b696c6c6564223a7b22706172656e74223a302c2275736572223a302c2273797374656d223a307d2c2272656675736564223a7b2264657074685f6c696d6974223a302c22636f6e63757272656e63795f6c696d6974223a302c22627564676574223a307d2c2262795f74797065223a7b7d7d2c227361666574795f73746f7073223a302c2269735f6572726f72223a66616c73652c226e756d5f7475726e73223a332c2273756274797065223a2273756363657373222c226170695f6572726f725f737461747573223a6e756c6c2c22726573756c74223a2254686520776f726b20697320646f6e652e5c6e5c6e2d2066697273742066696e64696e675c6e2d207365636f6e642066696e64696e67222c22747466745f6d73223a3138362c2274797065223a22726573756c74222c226475726174696f6e5f6d73223a3532352c2275756964223a2265333835363337312d326163622d346261332d386536612d656331643033373335613831222c22747466745f73747265616d5f6d73223a3138352c2274696d655f746f5f726571756573745f6d73223a3137342c2266697273745f636f6e74656e745f6672616d655f6d73223a3138352c227175657565645f7475726e5f636f756e74223a302c22726573756c745f696e646578223a302c226d6f64656c5f75736167655f73696e63655f6c6173745f726573756c74223a7b22636c617564652d6f7075732d352d36223a7b22696e707574546f6b656e73223a333030302c226f7574707574546f6b656e73223a3330302c22636163686552656164496e707574546f6b656e73223a302c2263616368654372656174696f6e496e707574546f6b656e73223a302c227765625365617263685265717565737473223a302c22636f7374555344223a302e3031383030303030303030303030303030322c22636f6e7465787457696e646f77223a313030303030302c226d61784f7574707574546f6b656e73223a3132383030302c227468696e6b696e67546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c356d496e707574546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c3168496e707574546f6b656e73223a302c2263616e6f6e6963616c4d6f64656c223a22636c617564652d6f7075732d352d36222c2270726f7669646572223a2266697273745061727479222c22636f73744261736973223a226c697374227d7d2c227772697474656e5f6174223a22323032362d31322d32355430303a30353a31332e3539315a227d0a	\\x	\N	\N
d5e97722-0405-4c2d-bde7-c70d4ac13e1b	1	host-a	\\x61636320302e320a	\\x	\N	\N
68078cfa-1090-4748-b288-8b35f8d7cde4	1	host-a	\\x61636320302e310a	\\x	\N	\N
\.


--
-- Data for Name: leasehold_pauses; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_pauses (scope, value, since, source, actor, reason) FROM stdin;
kind	agent	1798769908.768255	operator	user-a@host-a	\N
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
38451636-0ac1-48f5-b45a-6b527fc6ecc8	664f14d6-c223-46b1-827d-7fad0368ef8c
\.


--
-- Data for Name: leasehold_results; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_results (task_id, next_id, merge_limit, merged_tip, discarded_at) FROM stdin;
14cb78bd-1eb8-47e5-b13e-3af4108c2f24	\N	\N	\N	1798769915.081403
946723b5-cd7e-4a38-afdd-5d565a1c0ebd	\N	merge:main:19a06cd5	\N	\N
63d55a18-7319-48d7-bc1e-b4078dd49875	946723b5-cd7e-4a38-afdd-5d565a1c0ebd	\N	\N	\N
\.


--
-- Data for Name: leasehold_schedules; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_schedules (name, cron, zone, catch_up, jitter, overlap, task, variables, stdin, created_at, next_at, paused_at, fired_at, last_task_id, note) FROM stdin;
nightly	0 2 * * *	UTC	3600	0	skip	{"spec": {"action_kind": "command", "args": {"action_command": "true"}, "execution_target": "host", "required_capabilities": ["leasehold"], "concurrency_key": null, "library_ref": null, "library_content_hash": null}, "settings": {"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}}, "name": "nightly", "priority": 0, "submitter": "user-a@host-a"}	\N	\N	1798769908.9067588	1798855200	1798769908.9967608	\N	\N	\N
\.


--
-- Data for Name: leasehold_steps; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_steps (task_id, step, name, kind, attempt, begun_at, ended_at, exit_code, problem) FROM stdin;
4b82fef1-0c3f-4045-aab0-6359808bee8d	1001	\N	check	1	1798769909.6476398	1798769909.6476398	1	the check "false" ended with exit code 1
455ae278-0c7a-4b6e-8722-decdacd28c23	1	\N	command	1	1798769909.8185856	1798769909.8436418	0	\N
455ae278-0c7a-4b6e-8722-decdacd28c23	2	\N	command	1	1798769909.84366	1798769909.8664901	1	\N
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
25d6d049-d655-4ff8-862e-b87087500db5	1798769914.8566513	operator	user-a@host-a	\N
\.


--
-- Data for Name: leasehold_task_results; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_task_results (task_id, fields) FROM stdin;
d5e97722-0405-4c2d-bde7-c70d4ac13e1b	{"acc": 0.2}
68078cfa-1090-4748-b288-8b35f8d7cde4	{"acc": 0.1}
\.


--
-- Data for Name: leasehold_tasks; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_tasks (task_id, settings, variables, stdin, cancel_requested_at, cancel_source, cancel_actor, lease_expiries, failures, wake_at, expires_at, name, named_at, home, home_until, not_before, not_after, submitter) FROM stdin;
ec035d58-5eb9-4f3e-81e7-6d03ca8eaf7b	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
dc3311c2-37af-4515-8e79-d0073f014886	{}	\N	\N	\N	\N	\N	0	0	\N	\N	build	1798769909.111787	\N	\N	\N	\N	user-a@host-a
851276a7-6f6d-4c69-8f63-850698ec09a6	{"env": {"COLOUR": "***851276a7-6f6d-4c69-8f63-850698ec09a6:2d05a4d7"}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
9ad7a7b8-8660-41bb-8187-03caada38ca3	{"notify": {"to": "command:tell", "attempts": 12}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
c8f30e55-8dab-4271-a48c-de3d5fca2352	{"notify": {"to": "command:false", "attempts": 1}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
fccf8f69-c9bd-44fd-9df6-0d90e56ad4f4	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
77c95037-d13a-4f86-b4a8-c94568233abb	{"timeout": 0.1}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
b3c1f26e-171d-444a-a130-106e7405200e	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "0f2ddbd7-1ae5-4115-8b7a-d0f359157553", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	pending.1	1798769915.6831653	\N	\N	\N	\N	user-a@host-a
4b82fef1-0c3f-4045-aab0-6359808bee8d	{"contract": {"check": {"argv": ["false"], "timeout": 60.0}}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
e474ba86-87e0-4df0-9be1-6d69c535267f	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "0f2ddbd7-1ae5-4115-8b7a-d0f359157553", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	pending.2	1798769915.6831653	\N	\N	\N	\N	user-a@host-a
4bb9586d-871d-4458-823c-95cbbaf53282	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
455ae278-0c7a-4b6e-8722-decdacd28c23	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
f549b198-0d6f-4ff2-b1a8-cefb200e71e5	{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0}}	\N	\N	\N	\N	\N	0	3	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
664f14d6-c223-46b1-827d-7fad0368ef8c	{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit"}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
63d55a18-7319-48d7-bc1e-b4078dd49875	{"cwd": "/fixture/shop", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "4a429a4c46b6b058ca9c2e8228bab9d31fd58b51", "name": "main", "has_uncommitted": false}}}	\N	\N	\N	\N	\N	0	0	\N	\N	typo	1798769910.1068125	\N	\N	\N	\N	user-a@host-a
68078cfa-1090-4748-b288-8b35f8d7cde4	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "44b4b73a-3e27-490c-9f78-604005f6fef9", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	sweep.1	1798769910.4981148	\N	\N	\N	\N	user-a@host-a
d5e97722-0405-4c2d-bde7-c70d4ac13e1b	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "44b4b73a-3e27-490c-9f78-604005f6fef9", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	sweep.2	1798769910.4981148	\N	\N	\N	\N	user-a@host-a
3197a5c3-ac1c-48df-b3ef-c20d8c4e510a	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	1798769910.5998025	user-a@host-a
14cb78bd-1eb8-47e5-b13e-3af4108c2f24	{"cwd": "/fixture/shop", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "4a429a4c46b6b058ca9c2e8228bab9d31fd58b51", "name": "main", "has_uncommitted": false}}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	boot-a:fe00:10011356	1798773510.6680322	\N	\N	user-a@host-a
cbfc6137-b830-49f3-ae46-2c2ccded0f69	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
9e458459-0aff-4353-9867-c04f65603570	{"retry": {"max_failures": 2, "base": 25920000.0, "cap": 25920000.0}}	\N	\N	\N	\N	\N	0	1	1806915133.9171565	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
d039e98a-fa84-425d-8595-068e715eb016	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
25d6d049-d655-4ff8-862e-b87087500db5	{}	\N	\N	\N	\N	\N	0	0	2662683514.444922	\N	\N	\N	\N	\N	2662683514.444922	\N	user-a@host-a
3af7ecad-bec9-462e-b07e-9426ccf8ca3a	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
ddff9a6b-8264-4810-ac71-3e5f2db9732b	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
5fdc439a-13b6-4689-881b-ca186df12b9f	{"env": {"COLOUR": "***5fdc439a-13b6-4689-881b-ca186df12b9f:e57cb160"}, "timeout": 3600.0}	{"COLOUR": "blue"}	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
e97a9b64-1240-4167-abb5-2af729c73523	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
946723b5-cd7e-4a38-afdd-5d565a1c0ebd	{"cwd": "/fixture/shop", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "4a429a4c46b6b058ca9c2e8228bab9d31fd58b51", "name": "main", "has_uncommitted": false}}, "merge": true}	\N	\N	\N	\N	\N	0	0	\N	\N	merge:typo	1798769915.3315392	\N	\N	\N	\N	user-a@host-a
38451636-0ac1-48f5-b45a-6b527fc6ecc8	{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit", "reply_to": "664f14d6-c223-46b1-827d-7fad0368ef8c"}}	\N	\N	\N	\N	\N	0	0	\N	\N	again	1798769915.5913286	\N	\N	\N	\N	user-a@host-a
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
6effb76d:216a4ea6	["claude", "command", "workflow"]	["claude", "false", "sh", "sleep", "tell", "true"]	10	boot-a:fe00:10011356	\N	\N	4	\N	host-a	0.7.1	\N	\N	\N	\N
\.


--
-- Data for Name: leasehold_worktrees; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_worktrees (task_id, attempt, tree_id, host_id, host, repository, path, base, base_name, branch, head, is_committed, files, insertions, deletions, state, kept_reason, kept_bytes, updated_at, diff, remote, imported_head, imported_branch, imported_host, imported_to) FROM stdin;
63d55a18-7319-48d7-bc1e-b4078dd49875	1	63d55a18-7319-48d7-bc1e-b4078dd49875	6effb76d	host-a	/fixture/shop	/fixture/state/worktrees/63d55a18-80e8eb26	4a429a4c46b6b058ca9c2e8228bab9d31fd58b51	main	leasehold/typo	bdf20839eb5825774ba9b01c7e04c5d901f5d5ea	1	1	1	1	removed	\N	\N	1798769911.102551	{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "README", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/README b/README\\nindex 16984df..41d25f5 100644\\n--- a/README\\n+++ b/README\\n@@ -1 +1 @@\\n-teh\\n+the\\n", "is_truncated": false}	\N	\N	\N	\N	\N
14cb78bd-1eb8-47e5-b13e-3af4108c2f24	1	14cb78bd-1eb8-47e5-b13e-3af4108c2f24	6effb76d	host-a	/fixture/shop	/fixture/state/worktrees/14cb78bd-40377e57	4a429a4c46b6b058ca9c2e8228bab9d31fd58b51	main	leasehold/14cb78bd	79366ab5edc714148cac2e90c0ae80e3d40531d4	1	1	0	0	removed	\N	\N	1798769911.3801553	{"stat": {"files": 1, "insertions": 0, "deletions": 0}, "files": [{"path": "broken", "old_path": null, "insertions": 0, "deletions": 0}], "patch": "diff --git a/broken b/broken\\nnew file mode 100644\\nindex 0000000..e69de29\\n", "is_truncated": false}	\N	\N	\N	\N	\N
\.


--
-- Data for Name: schedule_runs; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.schedule_runs (id, schedule_id, invocation_id, trigger_context, action_kind, action_args, status, exit_code, chain_parent_id, chain_depth, fired_at, ended_at, error_detail, created_at, updated_at, status_reason_code, status_reason_summary, status_evidence_refs, queued_at, leased_by, lease_expires_at, concurrency_key, lease_attempts, required_capabilities, execution_target, library_ref, library_content_hash) FROM stdin;
ec035d58-5eb9-4f3e-81e7-6d03ca8eaf7b	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo hello"]}	completed	0	\N	0	1798769909.0468915	1798769909.1220143	\N	1798769909.0468915	1798769909.1220143	run.completed.ok	task execution completed	[]	11798769909.046892	6effb76d:216a4ea6	1798769919.098665	\N	1	["leasehold"]	host	\N	\N
dc3311c2-37af-4515-8e79-d0073f014886	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1798769909.111787	1798769909.1661828	\N	1798769909.111787	1798769909.1661828	run.completed.ok	task execution completed	[]	11798769909.111788	6effb76d:216a4ea6	1798769919.15605	\N	1	["limit:account"]	host	\N	\N
851276a7-6f6d-4c69-8f63-850698ec09a6	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1798769909.15975	1798769909.2102914	\N	1798769909.15975	1798769909.2102914	run.completed.ok	task execution completed	[]	11798769909.15975	6effb76d:216a4ea6	1798769919.187085	\N	1	["leasehold"]	host	\N	\N
9ad7a7b8-8660-41bb-8187-03caada38ca3	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "exit 7"]}	failed	7	\N	0	1798769909.2362254	1798769909.3161526	exit code 7	1798769909.2362254	1798769909.3161526	run.failed.exit_nonzero	exit code 7	[]	11798769909.236225	6effb76d:216a4ea6	1798769919.276529	\N	1	["leasehold"]	host	\N	\N
c8f30e55-8dab-4271-a48c-de3d5fca2352	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1798769909.3065052	1798769909.3817859	\N	1798769909.3065052	1798769909.3817859	run.completed.ok	task execution completed	[]	11798769909.306505	6effb76d:216a4ea6	1798769919.357516	\N	1	["leasehold"]	host	\N	\N
fccf8f69-c9bd-44fd-9df6-0d90e56ad4f4	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}	failed	-9	\N	0	1798769909.3651338	1798769909.460716	exit code -9	1798769909.3651338	1798769909.460716	run.failed.exit_nonzero	exit code -9	[]	11798769909.365133	6effb76d:216a4ea6	1798769919.423208	\N	1	["leasehold"]	host	\N	\N
77c95037-d13a-4f86-b4a8-c94568233abb	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "sleep 60"]}	timed_out	\N	\N	0	1798769909.4950154	1798769909.682741	\N	1798769909.4950154	1798769909.682741	run.timed_out.deadline	the task took longer than its 0.1 s	[]	11798769909.495016	6effb76d:216a4ea6	1798769919.54414	\N	1	["leasehold"]	host	\N	\N
4b82fef1-0c3f-4045-aab0-6359808bee8d	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	failed	0	\N	0	1798769909.5675564	1798769909.7076757	exit code 0, but the contract is not met: the check "false" ended with exit code 1\nexit code 1	1798769909.5675564	1798769909.7076757	run.failed.contract_unmet	exit code 0, but the contract is not met: the check "false" ended with exit code 1	[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\\"false\\"", "timeout": 60.0, "end": {"failed": 1}}}}}]	11798769909.567556	6effb76d:216a4ea6	1798769919.612215	\N	1	["leasehold"]	host	\N	\N
f549b198-0d6f-4ff2-b1a8-cefb200e71e5	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "false"]}	failed	1	\N	0	1798769909.4278886	1798769909.809219	exit code 1	1798769909.4278886	1798769909.809219	run.failed.exit_nonzero	exit code 1	[]	11798769909.427889	6effb76d:216a4ea6	1798769919.769079	\N	3	["leasehold"]	host	\N	\N
455ae278-0c7a-4b6e-8722-decdacd28c23	\N	\N	{}	workflow	{"steps": [{"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "true"]}}, {"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "false"]}}]}	failed	1	\N	0	1798769909.7525933	1798769909.897784	step 2: exit code 1	1798769909.7525933	1798769909.897784	run.failed.exit_nonzero	step 2: exit code 1	[]	11798769909.752594	6effb76d:216a4ea6	1798769919.787489	\N	1	["leasehold"]	host	\N	\N
664f14d6-c223-46b1-827d-7fad0368ef8c	\N	\N	{}	claude	{"prompt": "hello"}	completed	0	\N	0	1798769909.866523	1798769909.977708	\N	1798769909.866523	1798769909.977708	run.completed.ok	task execution completed	[]	11798769909.866524	6effb76d:216a4ea6	1798769919.898498	\N	1	["limit:claude", "leasehold:agents"]	host	\N	\N
d5e97722-0405-4c2d-bde7-c70d4ac13e1b	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}	completed	0	\N	0	1798769910.4981148	1798769910.6031668	\N	1798769910.4981148	1798769910.6031668	run.completed.ok	task execution completed	[]	11798769910.498116	6effb76d:216a4ea6	1798769920.534305	\N	1	["leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
68078cfa-1090-4748-b288-8b35f8d7cde4	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}	completed	0	\N	0	1798769910.4981148	1798769910.6085746	\N	1798769910.4981148	1798769910.6085746	run.completed.ok	task execution completed	[]	11798769910.498116	6effb76d:216a4ea6	1798769920.534039	\N	1	["leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
3197a5c3-ac1c-48df-b3ef-c20d8c4e510a	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	skipped	\N	\N	0	1798769909.6339328	1798769910.622003	\N	1798769909.6339328	1798769910.622003	run.skipped.expired	expired before it started	[]	11798769909.633932	\N	\N	\N	0	["leasehold", "nobody"]	host	\N	\N
4bb9586d-871d-4458-823c-95cbbaf53282	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	cancelled	\N	\N	0	1798769909.6932805	1798769910.9133952	\N	1798769909.6932805	1798769910.9133952	run.cancelled.orchestrator	task application cancelled before lease	[]	11798769909.693281	\N	\N	\N	0	["leasehold", "nobody"]	host	\N	\N
63d55a18-7319-48d7-bc1e-b4078dd49875	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo the >README"]}	completed	0	\N	0	1798769910.1068125	1798769911.1390564	\N	1798769910.1068125	1798769911.1390564	run.completed.ok	task execution completed	[]	11798769910.106812	6effb76d:216a4ea6	1798769920.141338	\N	1	["leasehold", "leasehold:worktrees"]	local_worktree	\N	\N
14cb78bd-1eb8-47e5-b13e-3af4108c2f24	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "touch broken; false"]}	failed	1	\N	0	1798769910.3238797	1798769911.2208798	exit code 1	1798769910.3238797	1798769911.2208798	run.failed.exit_nonzero	exit code 1	[]	11798769910.32388	6effb76d:216a4ea6	1798769920.379371	\N	1	["leasehold", "leasehold:worktrees"]	local_worktree	\N	\N
cbfc6137-b830-49f3-ae46-2c2ccded0f69	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}	failed	-9	fccf8f69-c9bd-44fd-9df6-0d90e56ad4f4	1	1798769913.6103356	1798769913.6943474	exit code -9	1798769913.6103356	1798769913.6943474	run.failed.exit_nonzero	exit code -9	[]	11798769913.610336	6effb76d:216a4ea6	1798769923.654514	\N	1	["leasehold"]	host	\N	\N
9e458459-0aff-4353-9867-c04f65603570	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "false"]}	retry_wait	\N	\N	0	1798769913.9705193	\N	\N	1798769913.9705193	1798769914.0881147	run.retry_wait.backoff	failure 1 of 2 (exit code 1): next attempt in 8145219.8 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	11798769913.97052	\N	\N	\N	1	["leasehold"]	host	\N	\N
d039e98a-fa84-425d-8595-068e715eb016	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "[ \\"$FIXTURE_ENDS\\" ] || { echo >started; sleep 60; }"]}	running	\N	\N	0	1798769914.328714	\N	\N	1798769914.328714	1798769914.373963	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	11798769914.328714	6effb76d:216a4ea6	1798769924.375142	\N	1	["leasehold"]	host	\N	\N
3af7ecad-bec9-462e-b07e-9426ccf8ca3a	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	queued	\N	\N	0	1798769914.553153	\N	\N	1798769914.553153	\N	\N	\N	\N	11798769914.553154	\N	\N	host-a:gpu-exclusive	0	["leasehold", "gpu-exclusive"]	host	\N	\N
ddff9a6b-8264-4810-ac71-3e5f2db9732b	\N	\N	{}	agent	{"action_prompt": "tidy up"}	queued	\N	\N	0	1798769914.618491	\N	\N	1798769914.618491	\N	\N	\N	\N	1798769914.618491	\N	\N	\N	0	[]	host	\N	\N
5fdc439a-13b6-4689-881b-ca186df12b9f	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "[ \\"$COLOUR\\" = blue ]"]}	queued	\N	\N	0	1798769914.687383	\N	\N	1798769914.687383	\N	\N	\N	\N	11798769914.687384	\N	\N	\N	0	["leasehold"]	host	\N	\N
e97a9b64-1240-4167-abb5-2af729c73523	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	waiting_dependency	\N	\N	0	1798769914.7663186	\N	\N	1798769914.7663186	1798769914.7663186	run.waiting_dependency.tasks	waiting for its dependencies	[]	11798769914.76632	\N	\N	\N	0	["leasehold"]	host	\N	\N
25d6d049-d655-4ff8-862e-b87087500db5	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	waiting_dependency	\N	\N	0	1798769914.4777582	\N	\N	1798769914.4777582	1798769914.4777582	run.waiting_dependency.not_before	waiting for its start time	[]	11798769914.477758	\N	\N	\N	0	["leasehold", "leasehold:paused"]	host	\N	\N
946723b5-cd7e-4a38-afdd-5d565a1c0ebd	\N	\N	{}	leasehold:merge	{"task": "63d55a18-7319-48d7-bc1e-b4078dd49875", "name": "typo", "base_branch": "main", "limit": "merge:main:19a06cd5", "is_revert": false, "is_restored": false, "accepted": "", "repairs": 0, "obstacle": ""}	queued	\N	\N	0	1798769915.3315392	\N	\N	1798769915.3315392	\N	\N	\N	\N	11798769915.33154	\N	\N	\N	0	["limit:merge:main:19a06cd5", "leasehold", "leasehold:option:merge", "leasehold:worktrees", "leasehold:host:6effb76d"]	local_worktree	\N	\N
38451636-0ac1-48f5-b45a-6b527fc6ecc8	\N	\N	{}	claude	{"prompt": "once more"}	queued	\N	\N	0	1798769915.5913286	\N	\N	1798769915.5913286	\N	\N	\N	\N	11798769915.591328	\N	\N	\N	0	["limit:claude", "leasehold:agents", "leasehold:host:6effb76d"]	host	\N	\N
b3c1f26e-171d-444a-a130-106e7405200e	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}	queued	\N	\N	0	1798769915.6831653	\N	\N	1798769915.6831653	\N	\N	\N	\N	11798769915.683165	\N	\N	\N	0	["limit:batch:pending:0f2ddbd7", "leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
e474ba86-87e0-4df0-9be1-6d69c535267f	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}	queued	\N	\N	0	1798769915.6831653	\N	\N	1798769915.6831653	\N	\N	\N	\N	11798769915.683165	\N	\N	\N	0	["limit:batch:pending:0f2ddbd7", "leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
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
created_at	1798769908
\.


--
-- Data for Name: status_transitions; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, reason_summary, evidence_refs, source, actor, created_at, metadata) FROM stdin;
01a2cf0a9a9a73a9a18f4bbd46db5924	schedule_run	2e138dc8-7d18-4269-a1c1-0ce0102c4af2	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769908.3780391	{}
01a2cf0a9ac470b48e1ec134b4c43d6f	schedule_run	2e138dc8-7d18-4269-a1c1-0ce0102c4af2	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798769908.4206238	{}
01a2cf0a9d677208a763279916b15da8	schedule_run	ec035d58-5eb9-4f3e-81e7-6d03ca8eaf7b	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769909.0950696	{}
01a2cf0a9d8277b1b71fa7edf5efe858	schedule_run	ec035d58-5eb9-4f3e-81e7-6d03ca8eaf7b	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798769909.1220143	{}
01a2cf0a9d96762f8fd252303dff30bf	schedule_run	dc3311c2-37af-4515-8e79-d0073f014886	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769909.1424901	{}
01a2cf0a9dae755b82cec16c7c9a9718	schedule_run	dc3311c2-37af-4515-8e79-d0073f014886	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798769909.1661828	{}
01a2cf0a9dc172b9a972122f7b883eb5	schedule_run	851276a7-6f6d-4c69-8f63-850698ec09a6	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769909.1850638	{}
01a2cf0a9dda76fe8d2b3e4e01d779e1	schedule_run	851276a7-6f6d-4c69-8f63-850698ec09a6	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798769909.2102914	{}
01a2cf0a9e1b7310980742f8897a9dd7	schedule_run	9ad7a7b8-8660-41bb-8187-03caada38ca3	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769909.275657	{}
01a2cf0a9e4475df9339f7c022272956	schedule_run	9ad7a7b8-8660-41bb-8187-03caada38ca3	running	failed	run.failed.exit_nonzero	exit code 7	[]	system	task_worker	1798769909.3161526	{}
01a2cf0a9e6c7783afcd9717cd8ae4ee	schedule_run	c8f30e55-8dab-4271-a48c-de3d5fca2352	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769909.3565435	{}
01a2cf0a9e6e72498bc8a0996a1673c5	dispatch	01a2cf0a9e4475df9339f7c022272956	pending	delivering	dispatch.delivering.attempt	attempt 1 of 12 by 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769909.3588	{}
01a2cf0a9e88716e80ffbb2e9466d2b9	dispatch	01a2cf0a9e4475df9339f7c022272956	delivering	delivered	dispatch.delivered.transport_ok	the receiver accepted it	[]	system	6effb76d:216a4ea6	1798769909.3847733	{}
01a2cf0a9e8571beaffcdb5615e4808c	schedule_run	c8f30e55-8dab-4271-a48c-de3d5fca2352	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798769909.3817859	{}
01a2cf0a9e9a7572bb669bbe1190c402	dispatch	01a2cf0a9e8571beaffcdb5615e4808c	pending	delivering	dispatch.delivering.attempt	attempt 1 of 1 by 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769909.4020035	{}
01a2cf0a9eaa7617b9c179845cdf09c2	dispatch	01a2cf0a9e8571beaffcdb5615e4808c	delivering	dead_letter	dispatch.dead_letter.max_attempts	exit code 1	[]	system	6effb76d:216a4ea6	1798769909.4183342	{}
01a2cf0a9eae763bb98acca766895475	schedule_run	fccf8f69-c9bd-44fd-9df6-0d90e56ad4f4	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769909.422295	{}
01a2cf0a9ed47330a65303a94df9ea54	schedule_run	fccf8f69-c9bd-44fd-9df6-0d90e56ad4f4	running	failed	run.failed.exit_nonzero	exit code -9	[]	system	task_worker	1798769909.460716	{}
01a2cf0a9ee973f38bc6087c686bdd4f	schedule_run	f549b198-0d6f-4ff2-b1a8-cefb200e71e5	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769909.4819143	{}
01a2cf0a9f0a70e4927b985ddaaafa14	schedule_run	f549b198-0d6f-4ff2-b1a8-cefb200e71e5	running	retry_wait	run.retry_wait.backoff	failure 1 of 3 (exit code 1): next attempt in 0.0 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	system	task_worker	1798769909.5140364	{}
01a2cf0a9f277599bb577902ff8f934d	schedule_run	77c95037-d13a-4f86-b4a8-c94568233abb	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769909.5430923	{}
01a2cf0a9f41776e8d2af65e9583b34c	schedule_run	f549b198-0d6f-4ff2-b1a8-cefb200e71e5	retry_wait	queued	run.queued.retry_due	backoff elapsed	[]	system	task_worker	1798769909.5691004	{}
01a2cf0a9f6a74f19775f7ed4cc88a2c	schedule_run	f549b198-0d6f-4ff2-b1a8-cefb200e71e5	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769909.6109521	{}
01a2cf0a9f6a74f19775f7ee7480d680	schedule_run	4b82fef1-0c3f-4045-aab0-6359808bee8d	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769909.610996	{}
01a2cf0a9f8e760d95ac008040e12848	schedule_run	f549b198-0d6f-4ff2-b1a8-cefb200e71e5	running	retry_wait	run.retry_wait.backoff	failure 2 of 3 (exit code 1): next attempt in 0.0 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	system	task_worker	1798769909.6460311	{}
01a2cf0a9fb2709a9e21ea9463986d3f	schedule_run	77c95037-d13a-4f86-b4a8-c94568233abb	running	timed_out	run.timed_out.deadline	the task took longer than its 0.1 s	[]	system	task_worker	1798769909.682741	{}
01a2cf0a9fcb74b580729c7fe295918a	schedule_run	4b82fef1-0c3f-4045-aab0-6359808bee8d	running	failed	run.failed.contract_unmet	exit code 0, but the contract is not met: the check "false" ended with exit code 1	[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\\"false\\"", "timeout": 60.0, "end": {"failed": 1}}}}}]	system	task_worker	1798769909.7076757	{}
01a2cf0a9fce755e89a315443f647272	schedule_run	f549b198-0d6f-4ff2-b1a8-cefb200e71e5	retry_wait	queued	run.queued.retry_due	backoff elapsed	[]	system	task_worker	1798769909.7106326	{}
01a2cf0aa002702e931687b5dfd08690	schedule_run	f549b198-0d6f-4ff2-b1a8-cefb200e71e5	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769909.7625887	{}
01a2cf0aa01a742c83aa319c8564c994	schedule_run	455ae278-0c7a-4b6e-8722-decdacd28c23	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769909.7866492	{}
01a2cf0aa0317350aadb36ed44ff1100	schedule_run	f549b198-0d6f-4ff2-b1a8-cefb200e71e5	running	failed	run.failed.exit_nonzero	exit code 1	[]	system	task_worker	1798769909.809219	{}
01a2cf0aa087773bb0a4c3be6764f200	schedule_run	664f14d6-c223-46b1-827d-7fad0368ef8c	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769909.8954234	{}
01a2cf0aa08976dba1d9ebd026fbd6c7	schedule_run	455ae278-0c7a-4b6e-8722-decdacd28c23	running	failed	run.failed.exit_nonzero	step 2: exit code 1	[]	system	task_worker	1798769909.897784	{}
01a2cf0aa0d97439a3e5baf0a6d6ef2e	schedule_run	664f14d6-c223-46b1-827d-7fad0368ef8c	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798769909.977708	{}
01a2cf0aa17c77859d6d96ad68abad7f	schedule_run	63d55a18-7319-48d7-bc1e-b4078dd49875	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769910.1405149	{}
01a2cf0aa26a73c09d39f736b70125dc	schedule_run	14cb78bd-1eb8-47e5-b13e-3af4108c2f24	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769910.3780675	{}
01a2cf0aa30472139807a1c99f65f8de	schedule_run	68078cfa-1090-4748-b288-8b35f8d7cde4	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769910.5326025	{}
01a2cf0aa30472139807a1ca2904537a	schedule_run	d5e97722-0405-4c2d-bde7-c70d4ac13e1b	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769910.5326824	{}
01a2cf0aa34b764a820cb1053dc19743	schedule_run	d5e97722-0405-4c2d-bde7-c70d4ac13e1b	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798769910.6031668	{}
01a2cf0aa35070e7ae849f255ccd2308	schedule_run	68078cfa-1090-4748-b288-8b35f8d7cde4	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798769910.6085746	{}
01a2cf0aa35e70adaed848a33ea24fa6	schedule_run	3197a5c3-ac1c-48df-b3ef-c20d8c4e510a	queued	skipped	run.skipped.expired	expired before it started	[]	system	task_worker	1798769910.622003	{}
01a2cf0aa48173caa3fa264b2468f952	schedule_run	4bb9586d-871d-4458-823c-95cbbaf53282	queued	cancelled	run.cancelled.orchestrator	task application cancelled before lease	[]	operator	user-a@host-a	1798769910.9133952	{}
01a2cf0aa56373bba95376fbad9d7ebc	schedule_run	63d55a18-7319-48d7-bc1e-b4078dd49875	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798769911.1390564	{}
01a2cf0aa5b474ebb696ab1ae52dbccc	schedule_run	14cb78bd-1eb8-47e5-b13e-3af4108c2f24	running	failed	run.failed.exit_nonzero	exit code 1	[]	system	task_worker	1798769911.2208798	{}
01a2cf0aaf337693a3c75bd8d2835056	schedule_run	cbfc6137-b830-49f3-ae46-2c2ccded0f69	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769913.6514025	{}
01a2cf0aaf5e76cb80b7e8e24b87dce6	schedule_run	cbfc6137-b830-49f3-ae46-2c2ccded0f69	running	failed	run.failed.exit_nonzero	exit code -9	[]	system	task_worker	1798769913.6943474	{}
01a2cf0ab0af73e599a2544ac6d27773	schedule_run	9e458459-0aff-4353-9867-c04f65603570	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769914.0314405	{}
01a2cf0ab0e871e9911be5f950725566	schedule_run	9e458459-0aff-4353-9867-c04f65603570	running	retry_wait	run.retry_wait.backoff	failure 1 of 2 (exit code 1): next attempt in 8145219.8 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	system	task_worker	1798769914.0881147	{}
01a2cf0ab2057158b500a3722fa57ee1	schedule_run	d039e98a-fa84-425d-8595-068e715eb016	queued	running	run.started.ok	claimed by host worker 6effb76d:216a4ea6	[]	system	6effb76d:216a4ea6	1798769914.373963	{}
01a2cf0ab26e758383d88c6bd1ac77fe	schedule_run	25d6d049-d655-4ff8-862e-b87087500db5	queued	waiting_dependency	run.waiting_dependency.not_before	waiting for its start time	[]	operator	user-a@host-a	1798769914.4777582	{}
01a2cf0ab38e74f38135bb9dff3f20ac	schedule_run	e97a9b64-1240-4167-abb5-2af729c73523	queued	waiting_dependency	run.waiting_dependency.tasks	waiting for its dependencies	[]	operator	user-a@host-a	1798769914.7663186	{}
\.


--
-- Data for Name: workers; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.workers (worker_id, advertised_capabilities, execution_targets, last_heartbeat_at, leased_run_id) FROM stdin;
6effb76d:216a4ea6	["leasehold", "leasehold:formats", "leasehold:batches", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:metric", "leasehold:option:network", "leasehold:option:no_prepare", "leasehold:option:on_host", "leasehold:option:output_file", "leasehold:option:repair", "leasehold:option:resumes", "leasehold:option:source", "leasehold:option:trust_values", "leasehold:on:host-a", "leasehold:agents", "leasehold:worktrees", "leasehold:quotas", "leasehold:studio:6effb76d", "leasehold:host:6effb76d"]	["host"]	1798769908.3357344	\N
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


