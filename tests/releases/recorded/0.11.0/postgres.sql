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
    subject text,
    payer text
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
    discarded_id text,
    follows integer,
    source text,
    withdrawn_id text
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
    appended_at double precision,
    notes json,
    rules json,
    last_settings json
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
-- Name: leasehold_code; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_code (
    batch_id text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    seen_at double precision NOT NULL,
    facts json NOT NULL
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
-- Name: leasehold_kept_runs; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_kept_runs (
    batch_id text NOT NULL COLLATE pg_catalog."C",
    number integer NOT NULL,
    task_id text NOT NULL COLLATE pg_catalog."C",
    facts json NOT NULL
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
    reason text,
    probe_at double precision,
    probe_id text,
    openings integer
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
-- Name: leasehold_provenance; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leasehold_provenance (
    task_id text NOT NULL COLLATE pg_catalog."C",
    attempt integer NOT NULL,
    facts json NOT NULL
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
    read_at double precision,
    billed_to text,
    billed_until double precision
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
    needs text,
    payer text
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
    discarded_at double precision,
    examined_tips text,
    rebuilt_on text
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
000-leasehold-0.2	2027-01-08 11:52:51.481049
\.


--
-- Data for Name: dispatch_outbox; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.dispatch_outbox (id, kind, deliver_to, payload, dedup_key, status, attempt, max_attempts, next_attempt_at, ack_required, ack_token, session_id, schedule_run_id, last_error, created_at, expires_at, updated_at) FROM stdin;
01a2f5250524720ab2816b28ab5ae06b	leasehold.task_ended	command:false	{"type": "leasehold.task_ended", "event": "01a2f5250524720ab2816b28ab5ae06b", "timestamp": "2027-01-08T11:52:53.796Z", "data": {"task_id": "19f49a5b-bdae-4077-bae4-0747070def46", "kind": "command", "status": "completed", "reason_code": "run.completed.ok", "exit_code": 0, "attempts": 1, "created_at": 1799409173.7632432, "ended_at": 1799409173.7968214, "run_id": "19f49a5b-bdae-4077-bae4-0747070def46", "name": null, "needs_attention": false, "branch": null, "diffstat": null, "work": {"state": "done", "reason": "completed"}}, "title": "Task 19f49a5b completed", "text": "Task 19f49a5b completed in 17 ms."}	leasehold.task_ended:19f49a5b-bdae-4077-bae4-0747070def46	dead_letter	1	1	11799409188.853964	0	\N	\N	19f49a5b-bdae-4077-bae4-0747070def46	exit code 1	1799409173.7968214	\N	1799409173.880588
01a2f525053c776f981014db86bc6369	leasehold.task_ended	command:tell	{"type": "leasehold.task_ended", "event": "01a2f525053c776f981014db86bc6369", "timestamp": "2027-01-08T11:52:53.820Z", "data": {"task_id": "9e84b861-862b-447f-b2c6-cb512f02cca2", "kind": "command", "status": "failed", "reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "created_at": 1799409173.7196214, "ended_at": 1799409173.8202722, "run_id": "9e84b861-862b-447f-b2c6-cb512f02cca2", "name": null, "needs_attention": true, "branch": null, "diffstat": null, "work": {"state": "needs_you", "reason": "failed"}}, "title": "Task 9e84b861 failed", "text": "Task 9e84b861 failed after 65 ms: exit code 7."}	leasehold.task_ended:9e84b861-862b-447f-b2c6-cb512f02cca2	delivered	1	12	11799409188.873817	0	\N	\N	9e84b861-862b-447f-b2c6-cb512f02cca2	\N	1799409173.8202722	\N	1799409173.9020505
\.


--
-- Data for Name: invocations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.invocations (id) FROM stdin;
\.


--
-- Data for Name: leasehold_agent_runs; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_agent_runs (task_id, attempt, ended_at, format, session, answer, denied, check_output, is_cut_short, subject, payer) FROM stdin;
053362bb-831e-4f5a-8549-559bd32a35a9	1	1799409174.4659307	claude	894c178f-0ef8-4ab0-9469-a923df4fdecc	The work is done.\n\n- first finding\n- second finding	[]	\N	0	\N	key
\.


--
-- Data for Name: leasehold_attempts; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_attempts (task_id, attempt, owner, ended_at, ended_by, exit_code, signal, core_dumped, user_seconds, system_seconds, max_rss_kib, leftovers, input_tokens, output_tokens, cost_usd) FROM stdin;
608b371e-7a72-49d6-afbe-cb82b74c35dd	1	ad85d391:47fb328a	1799409173.6425219	task	0	\N	0	0.001732	0	21172	0	\N	\N	\N
3ab9ca27-32ee-4681-bcfe-e0e1dab157e3	1	ad85d391:47fb328a	1799409173.7029223	task	0	\N	0	0.000902	0	23604	0	\N	\N	\N
bcd4dee8-3e25-415a-8081-2c7f4ac225ac	1	ad85d391:47fb328a	1799409173.7304084	task	0	\N	0	0.00158	0	23604	0	\N	\N	\N
19f49a5b-bdae-4077-bae4-0747070def46	1	ad85d391:47fb328a	1799409173.7968214	task	0	\N	0	0	0.001555	23604	0	\N	\N	\N
9e84b861-862b-447f-b2c6-cb512f02cca2	1	ad85d391:47fb328a	1799409173.8202722	task	7	\N	0	0.001609	0	23604	0	\N	\N	\N
57d8b8c2-6a69-4000-9f84-15361edfec93	1	ad85d391:47fb328a	1799409173.8894455	task	\N	9	0	0.001534	0	23604	0	\N	\N	\N
09ea9992-0088-45d7-8daf-6248b3984d7f	1	ad85d391:47fb328a	1799409173.9512956	task	1	\N	0	0.000937	0	23604	0	\N	\N	\N
6de879b1-4431-4e5b-a0ce-0b497504dfb4	1	ad85d391:47fb328a	1799409174.0786703	timeout	\N	15	0	0.001971	0.001375	21172	1	\N	\N	\N
09ea9992-0088-45d7-8daf-6248b3984d7f	2	ad85d391:47fb328a	1799409174.0992107	task	1	\N	0	0.000932	0	23604	0	\N	\N	\N
1cc8d5f3-84be-4248-bc87-fcd08888dc90	1	ad85d391:47fb328a	1799409174.136194	task	0	\N	0	0.003631	0.009714	41348	0	\N	\N	\N
09ea9992-0088-45d7-8daf-6248b3984d7f	3	ad85d391:47fb328a	1799409174.23792	task	1	\N	0	0.0016	0	24052	0	\N	\N	\N
929e57d4-77dc-4c26-93bd-e392ec2c1a3d	1	ad85d391:47fb328a	1799409174.304862	task	1	\N	0	0.011076	0.007577	38620	0	\N	\N	\N
053362bb-831e-4f5a-8549-559bd32a35a9	1	ad85d391:47fb328a	1799409174.4684992	task	0	\N	0	0.017361	0.001041	24244	0	3000	300	0.018
fe9e2e8e-40d4-418b-8c93-a33de3924346	1	ad85d391:47fb328a	1799409175.0256033	task	0	\N	0	0.00106	0	21428	0	\N	\N	\N
06e3d3d0-d295-484c-a749-c0412962b9d5	1	ad85d391:47fb328a	1799409175.038073	task	0	\N	0	0	0.001657	21300	0	\N	\N	\N
5b3934d8-90e5-46e4-82ef-097134c11303	1	ad85d391:47fb328a	1799409175.6924121	task	0	\N	0	0.042906	0.079652	41448	0	\N	\N	\N
32c20a4d-3dc4-4d43-b959-415263d28c5a	1	ad85d391:47fb328a	1799409175.025032	task	1	\N	0	0.023657	0.016303	37416	0	\N	\N	\N
236c9b43-9674-49a5-846b-ebd5df8f7181	1	ad85d391:47fb328a	1799409176.2454078	task	0	\N	0	0.056853	0.038297	42660	0	\N	\N	\N
ecba45bb-c9f8-4655-9b1b-3e12ba5b97f3	1	ad85d391:47fb328a	1799409176.676522	task	0	\N	0	0.052575	0.032795	42232	0	\N	\N	\N
a372f8be-a973-461e-8fcc-568424d5760b	1	ad85d391:47fb328a	1799409178.1601973	task	0	\N	0	0.03311	0.019953	37512	0	\N	\N	\N
677f8f84-6bfe-456e-a789-ae631f4a803c	1	ad85d391:47fb328a	1799409178.4709694	task	0	\N	0	0.001045	0	21428	0	\N	\N	\N
9b95db3f-e75c-49bf-9915-fca0917c7d75	1	ad85d391:47fb328a	1799409181.968218	task	\N	9	0	0.000914	0	21300	0	\N	\N	\N
2ebb7905-cd71-43e6-86f3-b35854386ea2	1	ad85d391:47fb328a	1799409182.2962356	task	1	\N	0	0.001266	0	23604	0	\N	\N	\N
\.


--
-- Data for Name: leasehold_batch_cancels; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_batch_cancels (batch_id, source, actor) FROM stdin;
\.


--
-- Data for Name: leasehold_batch_tasks; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_batch_tasks (batch_id, number, task_id, status, parameters, discarded_id, follows, source, withdrawn_id) FROM stdin;
47ea7c55-34ec-430c-8770-acbaf5199b4a	1	4f0bf70c-d3f8-4e8f-9794-b40ba8bbc12e	completed	["1"]	\N	\N	\N	\N
8f328086-3ae3-4373-ab0a-185c878c0120	2	fe9e2e8e-40d4-418b-8c93-a33de3924346	completed	["2"]	\N	\N	\N	\N
8f328086-3ae3-4373-ab0a-185c878c0120	1	06e3d3d0-d295-484c-a749-c0412962b9d5	completed	["1"]	\N	\N	\N	\N
47ea7c55-34ec-430c-8770-acbaf5199b4a	2	677f8f84-6bfe-456e-a789-ae631f4a803c	completed	["2"]	\N	\N	\N	\N
667403ef-d988-48dc-9e76-ba84f625cf03	1	0aaca358-f0a6-428d-9e25-39c7e8f4143a	queued	["1. [ ] Add a menu"]	\N	\N	host-a:/fixture/site:main:/fixture/site/TODO.md	\N
667403ef-d988-48dc-9e76-ba84f625cf03	2	245a0bb1-a83e-40c4-8cee-181b4fb75424	queued	["2. [ ] Style it"]	\N	1	host-a:/fixture/site:main:/fixture/site/TODO.md	\N
667403ef-d988-48dc-9e76-ba84f625cf03	3	ca655d70-5587-4d40-bc7a-651fffddbc69	cancelled	["3. [ ] Drop it"]	\N	2	host-a:/fixture/site:main:/fixture/site/TODO.md	ca655d70-5587-4d40-bc7a-651fffddbc69
e8c717f3-1d03-48c3-a19f-a2cc3ce9c4ec	1	6cee201e-f6eb-449a-8b03-1a9c367183c0	queued	["1"]	\N	\N	\N	\N
e8c717f3-1d03-48c3-a19f-a2cc3ce9c4ec	2	f8b59b11-827b-49cc-9796-2bc848872f75	queued	["2"]	\N	\N	\N	\N
\.


--
-- Data for Name: leasehold_batches; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_batches (id, name, description, column_names, created_at, limit_name, max_parallel, halt_after, old_failures, is_halted, notify, reopened, ended_at, ended_as, submitter, repository, appended_at, notes, rules, last_settings) FROM stdin;
667403ef-d988-48dc-9e76-ba84f625cf03	todo	claude {line}	["line"]	1799409182.5317218	\N	\N	\N	0	0	\N	0	\N	\N	user-a@host-a	/fixture/site	1799409182.9263167	{"host-a:/fixture/site:main:/fixture/site/TODO.md": [13855991318233192903]}	{"by_value": false, "row_files": [], "extra_columns": [], "unused_columns": []}	{"cwd": "/fixture/site", "idle_timeout": 5400.0, "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "8c80c7efabc04837ccc8c475b3efa7c950aaa5ae", "name": "main", "has_uncommitted": true}}, "batch": "667403ef-d988-48dc-9e76-ba84f625cf03", "merge": true, "merge_repository": 10235377, "source": {"author": ["t", "t@example.com"], "branch": "main", "checkout": "/fixture/site", "continuation": null, "identity": {"configured_at": "1799409172.483015070", "inode": 10235377}, "setup": null, "subdirectory": "", "url": "/fixture/site.git"}, "squash": true, "stack": true, "stop_unchanged": true}
8f328086-3ae3-4373-ab0a-185c878c0120	sweep	echo acc 0.{n}	["n"]	1799409174.9175706	\N	\N	\N	0	0	\N	0	1799409175.038073	completed	user-a@host-a		\N	\N	{"by_value": false, "row_files": [], "extra_columns": [], "unused_columns": []}	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "8f328086-3ae3-4373-ab0a-185c878c0120", "metric": ["acc=acc (\\\\S+)"]}
e8c717f3-1d03-48c3-a19f-a2cc3ce9c4ec	pending	echo acc 0.{n}	["n"]	1799409184.4864368	batch:pending:e8c717f3	1	\N	0	0	\N	0	\N	\N	user-a@host-a		\N	\N	{"by_value": false, "row_files": [], "extra_columns": [], "unused_columns": []}	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "e8c717f3-1d03-48c3-a19f-a2cc3ce9c4ec", "metric": ["acc=acc (\\\\S+)"]}
47ea7c55-34ec-430c-8770-acbaf5199b4a	grown	echo acc 0.{n}	["n"]	1799409172.6213336	\N	\N	\N	0	0	\N	1	1799409178.4709694	completed	user-a@host-a	/fixture/site	1799409178.376832	\N	{"by_value": false, "row_files": [], "extra_columns": [], "unused_columns": []}	{"cwd": "/fixture/site", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "47ea7c55-34ec-430c-8770-acbaf5199b4a", "metric": ["acc=acc (\\\\S+)"]}
\.


--
-- Data for Name: leasehold_bundles; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_bundles (commit_id, base, stored_at, data) FROM stdin;
8c80c7efabc04837ccc8c475b3efa7c950aaa5ae	\N	1799409177.3565514	\\x23207632206769742062756e646c650a2d626166323137346263623063656363653332623162366362346666646430316563353038326536342046697273740a3863383063376566616263303438333763636338633437356233656661376339353061616135616520726566732f6c65617365686f6c642f62756e646c652f656563313633326435633733393533390a0a5041434b00000002000000039d0b789c8dca5b0ac2301046e1f7ac22ef8264a6b93420c53db882c9f40f0af64219c1e5db25781e3f8e1d80a7d87aae63ac82ac25548ea90bf55450204cc49c320612b7cb81d57c93ce5462d31614aa18b851cbda62eff31c089ac2c8c8d1c9c79edbe1cddfec8eaf2cfb1b57dd96c953a935864a85fd259cb953979719fe9add03baadb3fb01bb7e3721a204789c3334303033315148294a4c2b61e0b2b8bbd2e4829b4de8f1e5b23cb201476bcd6ed81a421464e6a5a45630c4157d8fd9c278f1d4f6f8bcf9ac62aaeaf9f9ff7b00ed3c186239789c2bcd2b282dce484de1020013440377d3ab851b836f667b54363260e95391bc885c1c51
c0a5eaa48e7deaa6349e307614c082cec27582a5	8c80c7efabc04837ccc8c475b3efa7c950aaa5ae	1799409178.1481922	\\x23207632206769742062756e646c650a2d38633830633765666162633034383337636363386334373562336566613763393530616161356165205365636f6e640a6330613565616134386537646561613633343965333037363134633038326365633237353832613520726566732f6c65617365686f6c642f62756e646c652f343738333136333831363732306662380a0a5041434b00000002000000029f10789c8d8d314e033110457b9f627a6464efd81e3b4251e829b9c0783c262859d6da1889e3b32525af7c7a5f7feeaa10c4b985a94b6c8b2a12b6ecd1a5da08452b37a9512875348377fd9a90253b21ed5cc5858c24225902c58a872329d131736435fc3dafdb0e135ee6457f781d777d966d3d83a752822b9e323cb90373d8f5734efd576c6440dbb94f18fca1c6bc293ff4badd9b7de7c7ed048cb4f45cd57221b42179b5b98bd8987258428b945cfd337a3d7ed7314fe0cd2f5d0450d0a206789c3334303033315148294a4c2b61e0b2b8bbd2e4829b4de8f1e5b23cb201476bcd6ed81a421464e6a5a45630c4157d8fd9c278f1d4f6f8bcf9ac62aaeaf9f9ff7ba00a0a12d353b11a00009b472382a6345146c365ada30a471b26d96d018e24df774b
\.


--
-- Data for Name: leasehold_code; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_code (batch_id, id, seen_at, facts) FROM stdin;
47ea7c55-34ec-430c-8770-acbaf5199b4a	8c80c7efabc04837ccc8c475b3efa7c950aaa5ae+7f41acb6dcad8ef2	1799409172.7411773	{"repository": "/fixture/site", "host": "host-a", "commit": "8c80c7efabc04837ccc8c475b3efa7c950aaa5ae", "changes": "7f41acb6dcad8ef2", "edits": {"draft": {"old": "0a38dda934d0463c55c7a71d0c1d50c57d36d83d", "new": "2a034083d2e30c106db4d4327ff5a081a0556317"}}, "unsaved": []}
47ea7c55-34ec-430c-8770-acbaf5199b4a	8c80c7efabc04837ccc8c475b3efa7c950aaa5ae+ba96e0abfc31fa57	1799409178.4443066	{"repository": "/fixture/site", "host": "host-a", "commit": "8c80c7efabc04837ccc8c475b3efa7c950aaa5ae", "changes": "ba96e0abfc31fa57", "edits": {"draft": {"old": "0a38dda934d0463c55c7a71d0c1d50c57d36d83d", "new": "61a37f2225c3fa03a411586bdf0a8c224319948b"}}, "unsaved": []}
\.


--
-- Data for Name: leasehold_conversations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_conversations (id, session, host, directory, input_tokens, output_tokens, cost_usd) FROM stdin;
053362bb-831e-4f5a-8549-559bd32a35a9	894c178f-0ef8-4ab0-9469-a923df4fdecc	ad85d391	/fixture	3000	300	0.018
\.


--
-- Data for Name: leasehold_dependencies; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_dependencies (task_id, after_id, must_complete, ended_as) FROM stdin;
33ee64c8-0342-4953-af19-5ea07da7f2d6	d50a5e7b-ba59-4fed-a085-27251895c396	1	\N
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
1	58924	1799409172.094668	4c3adfc6-5280-4540-9fea-2bddf743f99e	queued	\N
2	58928	1799409172.2356462	4c3adfc6-5280-4540-9fea-2bddf743f99e	\N	01a2f524ff0b70eea6d1bf7f99627c89
3	58929	1799409172.27803	4c3adfc6-5280-4540-9fea-2bddf743f99e	\N	01a2f524ff3673d38800213c4fc86039
4	58931	1799409172.6213336	4f0bf70c-d3f8-4e8f-9794-b40ba8bbc12e	queued	\N
5	58932	1799409172.6716237	4f0bf70c-d3f8-4e8f-9794-b40ba8bbc12e	\N	01a2f52500bf70039935efa2284b965a
6	58935	1799409172.7649052	4f0bf70c-d3f8-4e8f-9794-b40ba8bbc12e	\N	01a2f525011c7508b5a76e86566c7759
7	58944	1799409173.5605094	608b371e-7a72-49d6-afbe-cb82b74c35dd	queued	\N
8	58945	1799409173.597845	608b371e-7a72-49d6-afbe-cb82b74c35dd	\N	01a2f525045d76d596854c0bdfee95de
9	58946	1799409173.6228435	3ab9ca27-32ee-4681-bcfe-e0e1dab157e3	queued	\N
10	58947	1799409173.6425219	608b371e-7a72-49d6-afbe-cb82b74c35dd	\N	01a2f525048a71fa852a4d4a238fcd70
11	58949	1799409173.666794	bcd4dee8-3e25-415a-8081-2c7f4ac225ac	queued	\N
12	58950	1799409173.6757526	3ab9ca27-32ee-4681-bcfe-e0e1dab157e3	\N	01a2f52504ab723683362052df4bdfd5
13	58951	1799409173.7029223	3ab9ca27-32ee-4681-bcfe-e0e1dab157e3	\N	01a2f52504c67314b42fffc1ae589221
14	58952	1799409173.7118344	bcd4dee8-3e25-415a-8081-2c7f4ac225ac	\N	01a2f52504cf705c821b72a1cd73ba38
15	58953	1799409173.7196214	9e84b861-862b-447f-b2c6-cb512f02cca2	queued	\N
16	58954	1799409173.7304084	bcd4dee8-3e25-415a-8081-2c7f4ac225ac	\N	01a2f52504e271b38116baa7b6b576c9
17	58956	1799409173.7552292	9e84b861-862b-447f-b2c6-cb512f02cca2	\N	01a2f52504fb70f0ba603e0e9103683e
18	58957	1799409173.7632432	19f49a5b-bdae-4077-bae4-0747070def46	queued	\N
19	58958	1799409173.779735	19f49a5b-bdae-4077-bae4-0747070def46	\N	01a2f52505137455a1cd4444f9dade0d
20	58959	1799409173.7968214	19f49a5b-bdae-4077-bae4-0747070def46	\N	01a2f5250524720ab2816b28ab5ae06b
21	58960	1799409173.8039627	57d8b8c2-6a69-4000-9f84-15361edfec93	queued	\N
22	58961	1799409173.8202722	9e84b861-862b-447f-b2c6-cb512f02cca2	\N	01a2f525053c776f981014db86bc6369
23	58962	1799409173.837299	57d8b8c2-6a69-4000-9f84-15361edfec93	\N	01a2f525054d737db5cfd7b581a1bda3
24	58965	1799409173.8520305	09ea9992-0088-45d7-8daf-6248b3984d7f	queued	\N
25	58968	1799409173.8894455	57d8b8c2-6a69-4000-9f84-15361edfec93	\N	01a2f525058171cdbe90ffcc7ac3ded8
26	58971	1799409173.9162378	09ea9992-0088-45d7-8daf-6248b3984d7f	\N	01a2f525059c747a94eb3e7d2287033f
27	58970	1799409173.9106946	6de879b1-4431-4e5b-a0ce-0b497504dfb4	queued	\N
28	58972	1799409173.9333994	6de879b1-4431-4e5b-a0ce-0b497504dfb4	\N	01a2f52505ad76e6b09d99172c1b7d3c
29	58973	1799409173.9512956	09ea9992-0088-45d7-8daf-6248b3984d7f	\N	01a2f52505bf7231b2154a05ef971aba
30	58975	1799409173.960585	1cc8d5f3-84be-4248-bc87-fcd08888dc90	queued	\N
31	58976	1799409173.9813116	09ea9992-0088-45d7-8daf-6248b3984d7f	\N	01a2f52505dd72f5b97b65a082c606a0
32	58977	1799409174.0079994	09ea9992-0088-45d7-8daf-6248b3984d7f	\N	01a2f52505f8740a87c2ee7cc7bfeb2b
33	58977	1799409174.0080733	1cc8d5f3-84be-4248-bc87-fcd08888dc90	\N	01a2f52505f8740a87c2ee7d1bd43af7
34	58978	1799409174.010564	d0f158cc-bcb1-4738-aa96-9c0a4e49ec4b	queued	\N
35	58982	1799409174.0786703	6de879b1-4431-4e5b-a0ce-0b497504dfb4	\N	01a2f525063e77fea124ee4ed71b4c36
36	58981	1799409174.07966	58c5a3d6-5d12-423c-9839-5b712fc6f347	queued	\N
37	58983	1799409174.0992107	09ea9992-0088-45d7-8daf-6248b3984d7f	\N	01a2f525065376bea2b944b5e51664bf
38	58984	1799409174.136194	1cc8d5f3-84be-4248-bc87-fcd08888dc90	\N	01a2f52506787660b6f8b35cf5c44215
39	58985	1799409174.147096	929e57d4-77dc-4c26-93bd-e392ec2c1a3d	queued	\N
40	58986	1799409174.1466177	09ea9992-0088-45d7-8daf-6248b3984d7f	\N	01a2f5250682737fb29af9a4fe26771b
41	58987	1799409174.184536	09ea9992-0088-45d7-8daf-6248b3984d7f	\N	01a2f52506a872dea0469bb37ee0880d
42	58987	1799409174.1845958	929e57d4-77dc-4c26-93bd-e392ec2c1a3d	\N	01a2f52506a872dea0469bb48fe96407
43	58991	1799409174.23792	09ea9992-0088-45d7-8daf-6248b3984d7f	\N	01a2f52506dd7744a97f3fe448951cc9
44	58993	1799409174.24608	053362bb-831e-4f5a-8549-559bd32a35a9	queued	\N
45	58995	1799409174.304862	929e57d4-77dc-4c26-93bd-e392ec2c1a3d	\N	01a2f525072077c7a60950734f18e9ef
46	58996	1799409174.3084304	053362bb-831e-4f5a-8549-559bd32a35a9	\N	01a2f5250724713991063c9a9c0a57e9
47	58999	1799409174.4684992	053362bb-831e-4f5a-8549-559bd32a35a9	\N	01a2f52507c4707589436e06d0d27bdb
48	59000	1799409174.5572982	5b3934d8-90e5-46e4-82ef-097134c11303	queued	\N
49	59001	1799409174.5914195	5b3934d8-90e5-46e4-82ef-097134c11303	\N	01a2f525083f71fba14cb6926fe5bd22
50	59004	1799409174.7735932	32c20a4d-3dc4-4d43-b959-415263d28c5a	queued	\N
51	59005	1799409174.8238833	32c20a4d-3dc4-4d43-b959-415263d28c5a	\N	01a2f52509277669989a196c93e77273
52	59008	1799409174.9175706	06e3d3d0-d295-484c-a749-c0412962b9d5	queued	\N
53	59008	1799409174.9175706	fe9e2e8e-40d4-418b-8c93-a33de3924346	queued	\N
54	59009	1799409174.9705172	06e3d3d0-d295-484c-a749-c0412962b9d5	\N	01a2f52509ba75c0a13b0a9306d464bb
55	59009	1799409174.9705646	fe9e2e8e-40d4-418b-8c93-a33de3924346	\N	01a2f52509ba75c0a13b0a941fc11d69
56	59011	1799409175.0256033	fe9e2e8e-40d4-418b-8c93-a33de3924346	\N	01a2f52509f177ebb9ffcff361ae4b47
57	59012	1799409175.0313725	d0f158cc-bcb1-4738-aa96-9c0a4e49ec4b	\N	01a2f52509f7731599ff6a945177a21e
58	59013	1799409175.038073	06e3d3d0-d295-484c-a749-c0412962b9d5	\N	01a2f52509fe751dbc18eb9cc2a716e0
59	59019	1799409175.6740837	236c9b43-9674-49a5-846b-ebd5df8f7181	queued	\N
60	59020	1799409175.6924121	5b3934d8-90e5-46e4-82ef-097134c11303	\N	01a2f5250c8c77b281501f24018018e9
61	59021	1799409175.6174405	32c20a4d-3dc4-4d43-b959-415263d28c5a	\N	01a2f5250c41763b8f13d7fc9c7871b2
62	59022	1799409175.71434	236c9b43-9674-49a5-846b-ebd5df8f7181	\N	01a2f5250ca272e49137284a786a4002
63	59027	1799409176.2454078	236c9b43-9674-49a5-846b-ebd5df8f7181	\N	01a2f5250eb5767e9b1a32e83b8f55f8
64	59027	1799409176.244789	ecba45bb-c9f8-4655-9b1b-3e12ba5b97f3	queued	\N
65	59028	1799409176.286587	ecba45bb-c9f8-4655-9b1b-3e12ba5b97f3	\N	01a2f5250ede75b49eedec2a96bd0f15
66	59029	1799409176.676522	ecba45bb-c9f8-4655-9b1b-3e12ba5b97f3	\N	01a2f5251064777184c5b7ebd40066c8
67	59031	1799409177.366658	a372f8be-a973-461e-8fcc-568424d5760b	queued	\N
68	59033	1799409177.5808907	a372f8be-a973-461e-8fcc-568424d5760b	\N	01a2f52513ec773cad9f234dc2b9f458
69	59037	1799409178.1601973	a372f8be-a973-461e-8fcc-568424d5760b	\N	01a2f52516307585aa6b2fe8a7497317
70	59039	1799409178.376832	677f8f84-6bfe-456e-a789-ae631f4a803c	queued	\N
71	59040	1799409178.4109347	677f8f84-6bfe-456e-a789-ae631f4a803c	\N	01a2f525172a74d58fb3076b99edf75d
72	59043	1799409178.4709694	677f8f84-6bfe-456e-a789-ae631f4a803c	\N	01a2f5251766717f86f3b6ee12849e28
73	59045	1799409178.6649866	58c5a3d6-5d12-423c-9839-5b712fc6f347	\N	01a2f525182877c5a2211a46af75c1ca
74	59046	1799409181.902591	9b95db3f-e75c-49bf-9915-fca0917c7d75	queued	\N
75	59047	1799409181.9394007	9b95db3f-e75c-49bf-9915-fca0917c7d75	\N	01a2f52524f3747e8043d7e0f6d5c184
76	59048	1799409181.968218	9b95db3f-e75c-49bf-9915-fca0917c7d75	\N	01a2f52525107203b86174a1c2f53deb
77	59050	1799409182.2309973	2ebb7905-cd71-43e6-86f3-b35854386ea2	queued	\N
78	59051	1799409182.2754333	2ebb7905-cd71-43e6-86f3-b35854386ea2	\N	01a2f525264371ac8a86f973db46f8f1
79	59052	1799409182.2962356	2ebb7905-cd71-43e6-86f3-b35854386ea2	\N	01a2f525265874eca608628ad022ac09
80	59056	1799409182.5317218	0aaca358-f0a6-428d-9e25-39c7e8f4143a	queued	\N
81	59056	1799409182.5317218	245a0bb1-a83e-40c4-8cee-181b4fb75424	queued	\N
82	59056	1799409182.5317218	ca655d70-5587-4d40-bc7a-651fffddbc69	queued	\N
83	59060	1799409182.9263167	ca655d70-5587-4d40-bc7a-651fffddbc69	\N	01a2f52528ce7704b51c39018df434c0
84	59061	1799409183.2795348	f7f351ab-6d86-430a-ab04-5818e8b4f60d	queued	\N
85	59062	1799409183.3089974	f7f351ab-6d86-430a-ab04-5818e8b4f60d	\N	01a2f5252a4d70338e3a86eb6c960ba6
86	59063	1799409183.4134982	b7d9f512-a274-4095-bf08-db24690148b4	queued	\N
87	59063	1799409183.4134982	b7d9f512-a274-4095-bf08-db24690148b4	\N	01a2f5252ab573c29076a91ad9379077
88	59064	1799409183.4608793	aade3df8-d24c-4302-9472-77ca929df277	queued	\N
89	59065	1799409183.5013227	7d376ad7-9b2c-4644-a5dc-b7e165b3a9ce	queued	\N
90	59066	1799409183.5568926	d50a5e7b-ba59-4fed-a085-27251895c396	queued	\N
91	59067	1799409183.6207814	33ee64c8-0342-4953-af19-5ea07da7f2d6	queued	\N
92	59067	1799409183.6207814	33ee64c8-0342-4953-af19-5ea07da7f2d6	\N	01a2f5252b857757a56d1dbe7aaf22d8
93	59070	1799409184.099249	3e2a6a07-caca-42f8-9e20-adc32c754bcc	queued	\N
94	59071	1799409184.3755045	48551082-a4a1-491a-b11c-5456fc0b575c	queued	\N
95	59072	1799409184.4864368	6cee201e-f6eb-449a-8b03-1a9c367183c0	queued	\N
96	59072	1799409184.4864368	f8b59b11-827b-49cc-9796-2bc848872f75	queued	\N
\.


--
-- Data for Name: leasehold_kept_runs; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_kept_runs (batch_id, number, task_id, facts) FROM stdin;
47ea7c55-34ec-430c-8770-acbaf5199b4a	1	4f0bf70c-d3f8-4e8f-9794-b40ba8bbc12e	{"task_id": "4f0bf70c-d3f8-4e8f-9794-b40ba8bbc12e", "status": "completed", "created_at": 1799409172.6213336, "results": {"acc": 0.1}, "is_inferred": false, "changed": null, "provenance": {"commit": "8c80c7efabc04837ccc8c475b3efa7c950aaa5ae", "changes": "7f41acb6dcad8ef2", "program": "/usr/bin/echo", "gpus": []}, "remains": {"kind": "command", "created_at": 1799409172.6213336, "ended_at": 1799409172.7649052, "attempts": 1, "exit_code": 0, "cause": null, "seconds": 0.09328150749206543}}
\.


--
-- Data for Name: leasehold_keys; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_keys (key, payload_hash, task_id, created_at) FROM stdin;
gone:1	1d36b34a046fa389714a23006eb24618998ee91d857642d995a1d771445919ec	4c3adfc6-5280-4540-9fea-2bddf743f99e	1799409172.094668
nightly:1	522bc436ddaf7d56839b145a7355c5ac8d4b2dbaf69b73211d3579d20b016153	608b371e-7a72-49d6-afbe-cb82b74c35dd	1799409173.5605094
\.


--
-- Data for Name: leasehold_limits; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_limits (name, slots, closed_until, reason, probe_at, probe_id, openings) FROM stdin;
account	1	\N	\N	\N	\N	\N
claude	\N	\N	\N	\N	\N	\N
merge:main:8f518f56	1	\N	\N	\N	\N	\N
merge:main:8c9add61	1	\N	\N	\N	\N	\N
batch:pending:e8c717f3	1	\N	\N	\N	\N	\N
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
store_id	c37485b3e3a24591b44b29f371ab01f0
created_at	1799409171
\.


--
-- Data for Name: leasehold_migrations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_migrations (version, run_on) FROM stdin;
20261217000001	2027-01-08 11:52:51.481049
20261217000002	2027-01-08 11:52:51.481049
20261217000003	2027-01-08 11:52:51.481049
20261223000004	2027-01-08 11:52:51.481049
20261223000005	2027-01-08 11:52:51.481049
20261224000006	2027-01-08 11:52:51.481049
20261225000007	2027-01-08 11:52:51.481049
20261225000008	2027-01-08 11:52:51.481049
20261225000009	2027-01-08 11:52:51.481049
20261226000010	2027-01-08 11:52:51.481049
20261226000011	2027-01-08 11:52:51.481049
20261226000012	2027-01-08 11:52:51.481049
20261226000013	2027-01-08 11:52:51.481049
20261226000014	2027-01-08 11:52:51.481049
20261226000015	2027-01-08 11:52:51.481049
20261226000016	2027-01-08 11:52:51.481049
20261226000017	2027-01-08 11:52:51.481049
20261227000018	2027-01-08 11:52:51.481049
20261230000019	2027-01-08 11:52:51.481049
20261230000020	2027-01-08 11:52:51.481049
20261231000021	2027-01-08 11:52:51.481049
20261231000022	2027-01-08 11:52:51.481049
20270101000023	2027-01-08 11:52:51.481049
20270102000024	2027-01-08 11:52:51.481049
20270104000025	2027-01-08 11:52:51.481049
20270105000026	2027-01-08 11:52:51.481049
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
608b371e-7a72-49d6-afbe-cb82b74c35dd	1	host-a	\\x68656c6c6f0a	\\x	\N	\N
053362bb-831e-4f5a-8549-559bd32a35a9	1	host-a	\\x7b2274797065223a2273797374656d222c2273756274797065223a22696e6974222c22637764223a222f70726f6a656374222c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c226d63705f73657276657273223a5b5d2c226d6f64656c223a22636c617564652d6f7075732d352d36222c227065726d697373696f6e4d6f6465223a226163636570744564697473222c226170694b6579536f75726365223a22414e5448524f5049435f4150495f4b4559222c22636c617564655f636f64655f76657273696f6e223a22322e312e333538227d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f363634393232643236333730222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a22746f6f6c5f757365222c226964223a22746f6f6c755f363634393232643236333730222c226e616d65223a225772697465222c22696e707574223a7b2266696c655f70617468223a22612e747874222c22636f6e74656e74223a2268656c6c6f5c6e227d7d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2266666439356565642d643032312d346337642d396439342d313539653533303530386630222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3234355a227d0a7b2274797065223a2275736572222c226d657373616765223a7b22726f6c65223a2275736572222c22636f6e74656e74223a5b7b22746f6f6c5f7573655f6964223a22746f6f6c755f363634393232643236333730222c2274797065223a22746f6f6c5f726573756c74222c22636f6e74656e74223a2246696c652063726561746564207375636365737366756c6c792061743a20612e747874202866696c652073746174652069732063757272656e7420696e20796f757220636f6e7465787420e28094206e6f206e65656420746f2052656164206974206261636b29227d5d7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2238363139356534362d633332392d346136662d626536312d353734383261316136333233222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3239375a222c22746f6f6c5f7573655f726573756c74223a7b2274797065223a22637265617465222c2266696c6550617468223a22612e747874222c22636f6e74656e74223a2268656c6c6f5c6e222c22737472756374757265645061746368223a5b5d2c226f726967696e616c46696c65223a6e756c6c2c22757365724d6f646966696564223a66616c73657d2c22746f6f6c5f726573756c745f6d657461223a5b7b226964223a22746f6f6c755f363634393232643236333730222c2277726974655f6b696e64223a22637265617465222c227065726d697373696f6e5f6465636973696f6e223a7b226465636973696f6e223a22616363657074222c22736f75726365223a22636f6e666967222c22726561736f6e5f74797065223a226d6f6465227d7d5d7d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f386535373833376566376163222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a22746f6f6c5f757365222c226964223a22746f6f6c755f386535373833376566376163222c226e616d65223a2242617368222c22696e707574223a7b22636f6d6d616e64223a22707974686f6e33202d63205c226f70656e285c5c5c22622e7478745c5c5c222c5c5c5c22775c5c5c22295c22227d7d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2232343234306362622d303439662d343131622d396639322d386533376234323065333032222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3333355a227d0a7b2274797065223a2275736572222c226d657373616765223a7b22726f6c65223a2275736572222c22636f6e74656e74223a5b7b22746f6f6c5f7573655f6964223a22746f6f6c755f386535373833376566376163222c2274797065223a22746f6f6c5f726573756c74222c22636f6e74656e74223a22284261736820636f6d706c657465642077697468206e6f206f757470757429222c2269735f6572726f72223a66616c73657d5d7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2265373230313039372d366637362d346164332d393437632d303130363062366538363766222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3534305a222c22746f6f6c5f7573655f726573756c74223a7b227374646f7574223a22222c22737464657272223a22222c22696e746572727570746564223a66616c73652c226973496d616765223a66616c73652c226e6f4f75747075744578706563746564223a66616c73657d2c22746f6f6c5f726573756c745f6d657461223a5b7b226964223a22746f6f6c755f386535373833376566376163222c227065726d697373696f6e5f6465636973696f6e223a7b226465636973696f6e223a22616363657074222c22736f75726365223a22636f6e666967222c22726561736f6e5f74797065223a2272756c65227d7d5d7d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f313632356434626334643030222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a2274657874222c2274657874223a2254686520776f726b20697320646f6e652e5c6e5c6e2d2066697273742066696e64696e675c6e2d207365636f6e642066696e64696e67227d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2263623961356330392d306237642d343362392d613736332d313964643930376436643238222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3537355a227d0a7b226475726174696f6e5f6170695f6d73223a37322c2273746f705f726561736f6e223a22656e645f7475726e222c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c22746f74616c5f636f73745f757364223a302e3031383030303030303030303030303030322c227573616765223a7b22696e7075745f746f6b656e73223a333030302c2263616368655f6372656174696f6e5f696e7075745f746f6b656e73223a302c2263616368655f726561645f696e7075745f746f6b656e73223a302c226f75747075745f746f6b656e73223a3330302c226f75747075745f746f6b656e735f64657461696c73223a7b227468696e6b696e675f746f6b656e73223a307d2c227365727665725f746f6f6c5f757365223a7b227765625f7365617263685f7265717565737473223a302c227765625f66657463685f7265717565737473223a307d2c22736572766963655f74696572223a227374616e64617264222c2263616368655f6372656174696f6e223a7b22657068656d6572616c5f31685f696e7075745f746f6b656e73223a302c22657068656d6572616c5f356d5f696e7075745f746f6b656e73223a307d2c22696e666572656e63655f67656f223a22222c22697465726174696f6e73223a5b5d2c227370656564223a227374616e64617264222c2266616c6c6261636b5f637265646974223a6e756c6c7d2c226d6f64656c5573616765223a7b22636c617564652d6f7075732d352d36223a7b22696e707574546f6b656e73223a333030302c226f7574707574546f6b656e73223a3330302c22636163686552656164496e707574546f6b656e73223a302c2263616368654372656174696f6e496e707574546f6b656e73223a302c227765625365617263685265717565737473223a302c22636f7374555344223a302e3031383030303030303030303030303030322c22636f6e7465787457696e646f77223a313030303030302c226d61784f7574707574546f6b656e73223a3132383030302c227468696e6b696e67546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c356d496e707574546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c3168496e707574546f6b656e73223a302c2263616e6f6e6963616c4d6f64656c223a22636c617564652d6f7075732d352d36222c2270726f7669646572223a2266697273745061727479222c22636f73744261736973223a226c697374227d7d2c227065726d697373696f6e5f64656e69616c73223a5b5d2c227465726d696e616c5f726561736f6e223a22636f6d706c65746564222c22666173745f6d6f64655f7374617465223a226f6666222c22666173745f6d6f64655f64697361626c65645f726561736f6e223a2273646b5f6f70745f696e5f7265717569726564222c227375626167656e745f7374617473223a7b22737061776e6564223a302c22726571756573746564223a7b226261636b67726f756e64223a302c22666f726567726f756e64223a302c22756e736574223a307d2c22737461727465645f696e5f6261636b67726f756e64223a302c226d61785f6465707468223a302c22737061776e65645f62795f7375626167656e7473223a302c22636f6d706c65746564223a302c226661696c6564223a302c226b696c6c6564223a7b22706172656e74223a302c2275736572223a302c2273797374656d223a307d2c2272656675736564223a7b2264657074685f6c696d6974223a302c22636f6e63757272656e63795f6c696d6974223a302c22627564676574223a307d2c2262795f74797065223a7b7d7d2c227361666574795f73746f7073223a302c2269735f6572726f72223a66616c73652c226e756d5f7475726e73223a332c2273756274797065223a2273756363657373222c226170695f6572726f725f737461747573223a6e756c6c2c22726573756c74223a2254686520776f726b20697320646f6e652e5c6e5c6e2d2066697273742066696e64696e675c6e2d207365636f6e642066696e64696e67222c22747466745f6d73223a3138362c2274797065223a22726573756c74222c226475726174696f6e5f6d73223a3532352c2275756964223a2265333835363337312d326163622d346261332d386536612d656331643033373335613831222c22747466745f73747265616d5f6d73223a3138352c2274696d655f746f5f726571756573745f6d73223a3137342c2266697273745f636f6e74656e745f6672616d655f6d73223a3138352c227175657565645f7475726e5f636f756e74223a302c22726573756c745f696e646578223a302c226d6f64656c5f75736167655f73696e63655f6c6173745f726573756c74223a7b22636c617564652d6f7075732d352d36223a7b22696e707574546f6b656e73223a333030302c226f7574707574546f6b656e73223a3330302c22636163686552656164496e707574546f6b656e73223a302c2263616368654372656174696f6e496e707574546f6b656e73223a302c227765625365617263685265717565737473223a302c22636f7374555344223a302e3031383030303030303030303030303030322c22636f6e7465787457696e646f77223a313030303030302c226d61784f7574707574546f6b656e73223a3132383030302c227468696e6b696e67546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c356d496e707574546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c3168496e707574546f6b656e73223a302c2263616e6f6e6963616c4d6f64656c223a22636c617564652d6f7075732d352d36222c2270726f7669646572223a2266697273745061727479222c22636f73744261736973223a226c697374227d7d2c227772697474656e5f6174223a22323032362d31322d32355430303a30353a31332e3539315a227d0a	\\x	\N	\N
fe9e2e8e-40d4-418b-8c93-a33de3924346	1	host-a	\\x61636320302e320a	\\x	\N	\N
06e3d3d0-d295-484c-a749-c0412962b9d5	1	host-a	\\x61636320302e310a	\\x	\N	\N
236c9b43-9674-49a5-846b-ebd5df8f7181	1	host-a	\\x	\\x6c65617365686f6c643a2074686520636865636b207061737365643b2066696e64696e67206f75742077686174206974732074657374732070726f76650a6c65617365686f6c643a206e6f206e657720746573740a	\N	\N
ecba45bb-c9f8-4655-9b1b-3e12ba5b97f3	1	host-a	\\x	\\x6c65617365686f6c643a206d65726765207469746c6520696e746f206c65617365686f6c642d6d65726765642f6d61696e0a6c65617365686f6c643a2072756e6e696e672074686520636865636b20227472756522206f66207469746c650a6c65617365686f6c643a206d657267656420696e746f206c65617365686f6c642d6d65726765642f6d61696e3b20636865636b207061737365640a	\N	\N
677f8f84-6bfe-456e-a789-ae631f4a803c	1	host-a	\\x61636320302e320a	\\x	\N	\N
\.


--
-- Data for Name: leasehold_pauses; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_pauses (scope, value, since, source, actor, reason) FROM stdin;
kind	agent	1799409173.2981603	operator	user-a@host-a	\N
\.


--
-- Data for Name: leasehold_provenance; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_provenance (task_id, attempt, facts) FROM stdin;
fe9e2e8e-40d4-418b-8c93-a33de3924346	1	{"commit": null, "changes": null, "program": "/usr/bin/echo", "gpus": []}
06e3d3d0-d295-484c-a749-c0412962b9d5	1	{"commit": null, "changes": null, "program": "/usr/bin/echo", "gpus": []}
677f8f84-6bfe-456e-a789-ae631f4a803c	1	{"commit": "8c80c7efabc04837ccc8c475b3efa7c950aaa5ae", "changes": "ba96e0abfc31fa57", "program": "/usr/bin/echo", "gpus": []}
\.


--
-- Data for Name: leasehold_quotas; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_quotas (name, reserve_percent, spend_usd, used_percent, resets_at, read_at, billed_to, billed_until) FROM stdin;
account	20	5	\N	\N	\N	\N	\N
\.


--
-- Data for Name: leasehold_removed_costs; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_removed_costs (task_id, number, ended_at, name, kind, input_tokens, output_tokens, cost_usd, needs, payer) FROM stdin;
\.


--
-- Data for Name: leasehold_replies; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_replies (task_id, conversation) FROM stdin;
48551082-a4a1-491a-b11c-5456fc0b575c	053362bb-831e-4f5a-8549-559bd32a35a9
\.


--
-- Data for Name: leasehold_results; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_results (task_id, next_id, merge_limit, merged_tip, discarded_at, examined_tips, rebuilt_on) FROM stdin;
ecba45bb-c9f8-4655-9b1b-3e12ba5b97f3	\N	merge:main:8f518f56	\N	\N	\N	\N
236c9b43-9674-49a5-846b-ebd5df8f7181	ecba45bb-c9f8-4655-9b1b-3e12ba5b97f3	\N	adcf1197baac520e2fd307f972c301d40daa1104	\N	\N	\N
32c20a4d-3dc4-4d43-b959-415263d28c5a	\N	\N	\N	1799409183.9016755	\N	\N
3e2a6a07-caca-42f8-9e20-adc32c754bcc	\N	merge:main:8c9add61	\N	\N	\N	\N
5b3934d8-90e5-46e4-82ef-097134c11303	3e2a6a07-caca-42f8-9e20-adc32c754bcc	\N	\N	\N	\N	\N
\.


--
-- Data for Name: leasehold_schedules; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_schedules (name, cron, zone, catch_up, jitter, overlap, task, variables, stdin, created_at, next_at, paused_at, fired_at, last_task_id, note) FROM stdin;
nightly	0 2 * * *	UTC	3600	0	skip	{"spec": {"action_kind": "command", "args": {"action_command": "true"}, "execution_target": "host", "required_capabilities": ["leasehold"], "concurrency_key": null, "library_ref": null, "library_content_hash": null}, "settings": {"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}}, "name": "nightly", "priority": 0, "submitter": "user-a@host-a"}	\N	\N	1799409173.4310853	1799460000	1799409173.5142121	\N	\N	\N
\.


--
-- Data for Name: leasehold_steps; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_steps (task_id, step, name, kind, attempt, begun_at, ended_at, exit_code, problem) FROM stdin;
1cc8d5f3-84be-4248-bc87-fcd08888dc90	1001	\N	check	1	1799409174.059364	1799409174.059364	1	the check "false" ended with exit code 1
929e57d4-77dc-4c26-93bd-e392ec2c1a3d	1	\N	command	1	1799409174.2227914	1799409174.2473745	0	\N
929e57d4-77dc-4c26-93bd-e392ec2c1a3d	2	\N	command	1	1799409174.2474	1799409174.2683792	1	\N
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
b7d9f512-a274-4095-bf08-db24690148b4	1799409183.722567	operator	user-a@host-a	\N
\.


--
-- Data for Name: leasehold_task_results; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_task_results (task_id, fields) FROM stdin;
fe9e2e8e-40d4-418b-8c93-a33de3924346	{"acc": 0.2}
06e3d3d0-d295-484c-a749-c0412962b9d5	{"acc": 0.1}
677f8f84-6bfe-456e-a789-ae631f4a803c	{"acc": 0.2}
\.


--
-- Data for Name: leasehold_tasks; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_tasks (task_id, settings, variables, stdin, cancel_requested_at, cancel_source, cancel_actor, lease_expiries, failures, wake_at, expires_at, name, named_at, home, home_until, not_before, not_after, submitter) FROM stdin;
608b371e-7a72-49d6-afbe-cb82b74c35dd	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
3ab9ca27-32ee-4681-bcfe-e0e1dab157e3	{}	\N	\N	\N	\N	\N	0	0	\N	\N	build	1799409173.6228435	\N	\N	\N	\N	user-a@host-a
9e84b861-862b-447f-b2c6-cb512f02cca2	{"notify": {"to": "command:tell", "attempts": 12}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
bcd4dee8-3e25-415a-8081-2c7f4ac225ac	{"env": {"COLOUR": "***bcd4dee8-3e25-415a-8081-2c7f4ac225ac:e193b6bc"}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
19f49a5b-bdae-4077-bae4-0747070def46	{"notify": {"to": "command:false", "attempts": 1}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
57d8b8c2-6a69-4000-9f84-15361edfec93	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
6de879b1-4431-4e5b-a0ce-0b497504dfb4	{"timeout": 0.1}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
677f8f84-6bfe-456e-a789-ae631f4a803c	{"cwd": "/fixture/site", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "47ea7c55-34ec-430c-8770-acbaf5199b4a", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	grown.2	1799409178.376832	\N	\N	\N	\N	user-a@host-a
1cc8d5f3-84be-4248-bc87-fcd08888dc90	{"contract": {"check": {"argv": ["false"], "timeout": 60.0}}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
58c5a3d6-5d12-423c-9839-5b712fc6f347	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
9b95db3f-e75c-49bf-9915-fca0917c7d75	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
929e57d4-77dc-4c26-93bd-e392ec2c1a3d	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
09ea9992-0088-45d7-8daf-6248b3984d7f	{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0}}	\N	\N	\N	\N	\N	0	3	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
053362bb-831e-4f5a-8549-559bd32a35a9	{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit"}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
5b3934d8-90e5-46e4-82ef-097134c11303	{"cwd": "/fixture/shop", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "a79b3f89c270f8516ee1b103418b97b0e78e5cc6", "name": "main", "has_uncommitted": false}}}	\N	\N	\N	\N	\N	0	0	\N	\N	typo	1799409174.5572982	\N	\N	\N	\N	user-a@host-a
06e3d3d0-d295-484c-a749-c0412962b9d5	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "8f328086-3ae3-4373-ab0a-185c878c0120", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	sweep.1	1799409174.9175706	\N	\N	\N	\N	user-a@host-a
fe9e2e8e-40d4-418b-8c93-a33de3924346	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "8f328086-3ae3-4373-ab0a-185c878c0120", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	sweep.2	1799409174.9175706	\N	\N	\N	\N	user-a@host-a
d0f158cc-bcb1-4738-aa96-9c0a4e49ec4b	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	1799409174.9850798	user-a@host-a
32c20a4d-3dc4-4d43-b959-415263d28c5a	{"cwd": "/fixture/shop", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "a79b3f89c270f8516ee1b103418b97b0e78e5cc6", "name": "main", "has_uncommitted": false}}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	boot-a:fe00:10233807	1799412775.04533	\N	\N	user-a@host-a
236c9b43-9674-49a5-846b-ebd5df8f7181	{"cwd": "/fixture/site", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "8c80c7efabc04837ccc8c475b3efa7c950aaa5ae", "name": "main", "has_uncommitted": false}}, "merge": true, "merge_repository": 10235377, "prove": true, "source": {"author": ["t", "t@example.com"], "branch": "main", "checkout": "/fixture/site", "continuation": null, "identity": {"configured_at": "1799409172.483015070", "inode": 10235377}, "setup": null, "subdirectory": "", "url": "/fixture/site.git"}}	\N	\N	\N	\N	\N	0	0	\N	\N	title	1799409175.6740837	\N	\N	\N	\N	user-a@host-a
ecba45bb-c9f8-4655-9b1b-3e12ba5b97f3	{"cwd": "/fixture/site", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "8c80c7efabc04837ccc8c475b3efa7c950aaa5ae", "name": "main", "has_uncommitted": false}}, "merge": true}	\N	\N	\N	\N	\N	0	0	\N	\N	merge:title	1799409176.244789	\N	\N	\N	\N	user-a@host-a
a372f8be-a973-461e-8fcc-568424d5760b	{"cwd": "/fixture/site", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "8c80c7efabc04837ccc8c475b3efa7c950aaa5ae", "name": "main", "has_uncommitted": false}}, "source": {"author": ["t", "t@example.com"], "branch": "main", "checkout": "/fixture/site", "continuation": null, "identity": {"configured_at": "1799409172.483015070", "inode": 10235377}, "setup": null, "subdirectory": "", "url": "/fixture/site.git"}}	\N	\N	\N	\N	\N	0	0	\N	\N	page	1799409177.366658	\N	\N	\N	\N	user-a@host-a
2ebb7905-cd71-43e6-86f3-b35854386ea2	{"retry": {"max_failures": 2, "base": 25920000.0, "cap": 25920000.0}}	\N	\N	\N	\N	\N	0	1	1820482895.3528934	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
0aaca358-f0a6-428d-9e25-39c7e8f4143a	{"cwd": "/fixture/site", "idle_timeout": 5400.0, "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "8c80c7efabc04837ccc8c475b3efa7c950aaa5ae", "name": "main", "has_uncommitted": true}}, "batch": "667403ef-d988-48dc-9e76-ba84f625cf03", "merge": true, "merge_repository": 10235377, "source": {"author": ["t", "t@example.com"], "branch": "main", "checkout": "/fixture/site", "continuation": null, "identity": {"configured_at": "1799409172.483015070", "inode": 10235377}, "setup": null, "subdirectory": "", "url": "/fixture/site.git"}, "squash": true, "stack": true, "stop_unchanged": true}	\N	\N	\N	\N	\N	0	0	\N	\N	todo.1	1799409182.5317218	\N	\N	\N	\N	user-a@host-a
245a0bb1-a83e-40c4-8cee-181b4fb75424	{"cwd": "/fixture/site", "idle_timeout": 5400.0, "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "8c80c7efabc04837ccc8c475b3efa7c950aaa5ae", "name": "main", "has_uncommitted": true}}, "batch": "667403ef-d988-48dc-9e76-ba84f625cf03", "merge": true, "merge_repository": 10235377, "source": {"author": ["t", "t@example.com"], "branch": "main", "checkout": "/fixture/site", "continuation": null, "identity": {"configured_at": "1799409172.483015070", "inode": 10235377}, "setup": null, "subdirectory": "", "url": "/fixture/site.git"}, "squash": true, "stack": true, "stop_unchanged": true}	\N	\N	\N	\N	\N	0	0	\N	\N	todo.2	1799409182.5317218	\N	\N	\N	\N	user-a@host-a
ca655d70-5587-4d40-bc7a-651fffddbc69	{"cwd": "/fixture/site", "idle_timeout": 5400.0, "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "8c80c7efabc04837ccc8c475b3efa7c950aaa5ae", "name": "main", "has_uncommitted": true}}, "batch": "667403ef-d988-48dc-9e76-ba84f625cf03", "merge": true, "merge_repository": 10235377, "source": {"author": ["t", "t@example.com"], "branch": "main", "checkout": "/fixture/site", "continuation": null, "identity": {"configured_at": "1799409172.483015070", "inode": 10235377}, "setup": null, "subdirectory": "", "url": "/fixture/site.git"}, "squash": true, "stack": true, "stop_unchanged": true}	\N	\N	\N	\N	\N	0	0	\N	\N	todo.3	1799409182.5317218	\N	\N	\N	\N	user-a@host-a
f7f351ab-6d86-430a-ab04-5818e8b4f60d	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
b7d9f512-a274-4095-bf08-db24690148b4	{}	\N	\N	\N	\N	\N	0	0	2663322783.373296	\N	\N	\N	\N	\N	2663322783.373296	\N	user-a@host-a
aade3df8-d24c-4302-9472-77ca929df277	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
7d376ad7-9b2c-4644-a5dc-b7e165b3a9ce	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
d50a5e7b-ba59-4fed-a085-27251895c396	{"env": {"COLOUR": "***d50a5e7b-ba59-4fed-a085-27251895c396:c13ef20f"}, "timeout": 3600.0}	{"COLOUR": "blue"}	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
33ee64c8-0342-4953-af19-5ea07da7f2d6	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
3e2a6a07-caca-42f8-9e20-adc32c754bcc	{"cwd": "/fixture/shop", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "a79b3f89c270f8516ee1b103418b97b0e78e5cc6", "name": "main", "has_uncommitted": false}}, "merge": true}	\N	\N	\N	\N	\N	0	0	\N	\N	merge:typo	1799409184.099249	\N	\N	\N	\N	user-a@host-a
48551082-a4a1-491a-b11c-5456fc0b575c	{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit", "reply_to": "053362bb-831e-4f5a-8549-559bd32a35a9"}}	\N	\N	\N	\N	\N	0	0	\N	\N	again	1799409184.3755045	\N	\N	\N	\N	user-a@host-a
6cee201e-f6eb-449a-8b03-1a9c367183c0	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "e8c717f3-1d03-48c3-a19f-a2cc3ce9c4ec", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	pending.1	1799409184.4864368	\N	\N	\N	\N	user-a@host-a
f8b59b11-827b-49cc-9796-2bc848872f75	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "e8c717f3-1d03-48c3-a19f-a2cc3ce9c4ec", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	pending.2	1799409184.4864368	\N	\N	\N	\N	user-a@host-a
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
ad85d391:47fb328a	["claude", "command", "workflow"]	["claude", "false", "sh", "sleep", "tell", "true"]	10	boot-a:fe00:10233807	\N	\N	4	\N	host-a	0.11.0	\N	\N	["/fixture/site.git"]	[]
\.


--
-- Data for Name: leasehold_worktrees; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_worktrees (task_id, attempt, tree_id, host_id, host, repository, path, base, base_name, branch, head, is_committed, files, insertions, deletions, state, kept_reason, kept_bytes, updated_at, diff, remote, imported_head, imported_branch, imported_host, imported_to, diff_base) FROM stdin;
5b3934d8-90e5-46e4-82ef-097134c11303	1	5b3934d8-90e5-46e4-82ef-097134c11303	ad85d391	host-a	/fixture/shop	/fixture/state/worktrees/5b3934d8-6ac021c2	a79b3f89c270f8516ee1b103418b97b0e78e5cc6	main	leasehold/typo	2ab971a1267b5f454015b39d1b39a29936534fe4	1	1	1	1	removed	\N	\N	1799409175.6012866	{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "README", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/README b/README\\nindex 16984df..41d25f5 100644\\n--- a/README\\n+++ b/README\\n@@ -1 +1 @@\\n-teh\\n+the\\n", "is_truncated": false}	\N	\N	\N	\N	\N	\N
32c20a4d-3dc4-4d43-b959-415263d28c5a	1	32c20a4d-3dc4-4d43-b959-415263d28c5a	ad85d391	host-a	/fixture/shop	/fixture/state/worktrees/32c20a4d-bda33136	a79b3f89c270f8516ee1b103418b97b0e78e5cc6	main	leasehold/32c20a4d	fd70db9cab66cab8697e68f7cedf20dc79df3035	1	1	0	0	removed	\N	\N	1799409175.741683	{"stat": {"files": 1, "insertions": 0, "deletions": 0}, "files": [{"path": "broken", "old_path": null, "insertions": 0, "deletions": 0}], "patch": "diff --git a/broken b/broken\\nnew file mode 100644\\nindex 0000000..e69de29\\n", "is_truncated": false}	\N	\N	\N	\N	\N	\N
236c9b43-9674-49a5-846b-ebd5df8f7181	1	236c9b43-9674-49a5-846b-ebd5df8f7181	ad85d391	host-a	/fixture/site	/fixture/state/worktrees/236c9b43-928cb60e	8c80c7efabc04837ccc8c475b3efa7c950aaa5ae	main	leasehold/title	f6aac31944672545afbb6bdf66110e193a870018	1	1	1	1	removed	\N	\N	1799409176.2264469	{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "index", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/index b/index\\nindex 5e72f75..2fd89ce 100644\\n--- a/index\\n+++ b/index\\n@@ -1 +1 @@\\n-home\\n+Home\\n", "is_truncated": false}	\N	\N	\N	\N	\N	\N
a372f8be-a973-461e-8fcc-568424d5760b	1	a372f8be-a973-461e-8fcc-568424d5760b	ad85d391	host-a	/fixture/site	/fixture/state/worktrees/a372f8be-6b6ea0e5	8c80c7efabc04837ccc8c475b3efa7c950aaa5ae	main	leasehold/page	c0a5eaa48e7deaa6349e307614c082cec27582a5	1	1	1	0	removed	\N	\N	1799409178.1481922	{"stat": {"files": 1, "insertions": 1, "deletions": 0}, "files": [{"path": "page", "old_path": null, "insertions": 1, "deletions": 0}], "patch": "diff --git a/page b/page\\nnew file mode 100644\\nindex 0000000..0a38dda\\n--- /dev/null\\n+++ b/page\\n@@ -0,0 +1 @@\\n+unpushed\\n", "is_truncated": false}	/fixture/site.git	\N	\N	\N	\N	\N
\.


--
-- Data for Name: schedule_runs; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.schedule_runs (id, schedule_id, invocation_id, trigger_context, action_kind, action_args, status, exit_code, chain_parent_id, chain_depth, fired_at, ended_at, error_detail, created_at, updated_at, status_reason_code, status_reason_summary, status_evidence_refs, queued_at, leased_by, lease_expires_at, concurrency_key, lease_attempts, required_capabilities, execution_target, library_ref, library_content_hash) FROM stdin;
608b371e-7a72-49d6-afbe-cb82b74c35dd	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo hello"]}	completed	0	\N	0	1799409173.5605094	1799409173.6425219	\N	1799409173.5605094	1799409173.6425219	run.completed.ok	task execution completed	[]	11799409173.560509	ad85d391:47fb328a	1799409183.60505	\N	1	["leasehold"]	host	\N	\N
3ab9ca27-32ee-4681-bcfe-e0e1dab157e3	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1799409173.6228435	1799409173.7029223	\N	1799409173.6228435	1799409173.7029223	run.completed.ok	task execution completed	[]	11799409173.622843	ad85d391:47fb328a	1799409183.685357	\N	1	["limit:account"]	host	\N	\N
bcd4dee8-3e25-415a-8081-2c7f4ac225ac	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1799409173.666794	1799409173.7304084	\N	1799409173.666794	1799409173.7304084	run.completed.ok	task execution completed	[]	11799409173.666794	ad85d391:47fb328a	1799409183.714043	\N	1	["leasehold"]	host	\N	\N
19f49a5b-bdae-4077-bae4-0747070def46	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1799409173.7632432	1799409173.7968214	\N	1799409173.7632432	1799409173.7968214	run.completed.ok	task execution completed	[]	11799409173.763243	ad85d391:47fb328a	1799409183.781279	\N	1	["leasehold"]	host	\N	\N
9e84b861-862b-447f-b2c6-cb512f02cca2	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "exit 7"]}	failed	7	\N	0	1799409173.7196214	1799409173.8202722	exit code 7	1799409173.7196214	1799409173.8202722	run.failed.exit_nonzero	exit code 7	[]	11799409173.719622	ad85d391:47fb328a	1799409183.757862	\N	1	["leasehold"]	host	\N	\N
57d8b8c2-6a69-4000-9f84-15361edfec93	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}	failed	-9	\N	0	1799409173.8039627	1799409173.8894455	exit code -9	1799409173.8039627	1799409173.8894455	run.failed.exit_nonzero	exit code -9	[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]	11799409173.803963	ad85d391:47fb328a	1799409183.843112	\N	1	["leasehold"]	host	\N	\N
6de879b1-4431-4e5b-a0ce-0b497504dfb4	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "sleep 60"]}	timed_out	\N	\N	0	1799409173.9106946	1799409174.0786703	\N	1799409173.9106946	1799409174.0786703	run.timed_out.deadline	the task took longer than its 0.1 s	[]	11799409173.910694	ad85d391:47fb328a	1799409183.934607	\N	1	["leasehold"]	host	\N	\N
1cc8d5f3-84be-4248-bc87-fcd08888dc90	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	failed	0	\N	0	1799409173.960585	1799409174.136194	exit code 0, but the contract is not met: the check "false" ended with exit code 1\nexit code 1	1799409173.960585	1799409174.136194	run.failed.contract_unmet	exit code 0, but the contract is not met: the check "false" ended with exit code 1	[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\\"false\\"", "timeout": 60.0, "end": {"failed": 1}}}}}]	11799409173.960585	ad85d391:47fb328a	1799409184.01115	\N	1	["leasehold"]	host	\N	\N
09ea9992-0088-45d7-8daf-6248b3984d7f	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "false"]}	failed	1	\N	0	1799409173.8520305	1799409174.23792	exit code 1	1799409173.8520305	1799409174.23792	run.failed.exit_nonzero	exit code 1	[]	11799409173.85203	ad85d391:47fb328a	1799409184.185527	\N	3	["leasehold"]	host	\N	\N
929e57d4-77dc-4c26-93bd-e392ec2c1a3d	\N	\N	{}	workflow	{"steps": [{"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "true"]}}, {"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "false"]}}]}	failed	1	\N	0	1799409174.147096	1799409174.304862	step 2: exit code 1	1799409174.147096	1799409174.304862	run.failed.exit_nonzero	step 2: exit code 1	[]	11799409174.147097	ad85d391:47fb328a	1799409184.185858	\N	1	["leasehold"]	host	\N	\N
053362bb-831e-4f5a-8549-559bd32a35a9	\N	\N	{}	claude	{"prompt": "hello"}	completed	0	\N	0	1799409174.24608	1799409174.4684992	\N	1799409174.24608	1799409174.4684992	run.completed.ok	task execution completed	[]	11799409174.24608	ad85d391:47fb328a	1799409184.328072	\N	1	["limit:claude", "leasehold:agents"]	host	\N	\N
fe9e2e8e-40d4-418b-8c93-a33de3924346	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}	completed	0	\N	0	1799409174.9175706	1799409175.0256033	\N	1799409174.9175706	1799409175.0256033	run.completed.ok	task execution completed	[]	11799409174.91757	ad85d391:47fb328a	1799409184.973829	\N	1	["leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
d0f158cc-bcb1-4738-aa96-9c0a4e49ec4b	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	skipped	\N	\N	0	1799409174.010564	1799409175.0313725	\N	1799409174.010564	1799409175.0313725	run.skipped.expired	expired before it started	[]	11799409174.010565	\N	\N	\N	0	["leasehold", "nobody"]	host	\N	\N
06e3d3d0-d295-484c-a749-c0412962b9d5	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}	completed	0	\N	0	1799409174.9175706	1799409175.038073	\N	1799409174.9175706	1799409175.038073	run.completed.ok	task execution completed	[]	11799409174.91757	ad85d391:47fb328a	1799409184.973481	\N	1	["leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
5b3934d8-90e5-46e4-82ef-097134c11303	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo the >README"]}	completed	0	\N	0	1799409174.5572982	1799409175.6924121	\N	1799409174.5572982	1799409175.6924121	run.completed.ok	task execution completed	[]	11799409174.557299	ad85d391:47fb328a	1799409185.479806	\N	1	["leasehold", "leasehold:worktrees"]	local_worktree	\N	\N
32c20a4d-3dc4-4d43-b959-415263d28c5a	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "touch broken; false"]}	failed	1	\N	0	1799409174.7735932	1799409175.025032	exit code 1	1799409174.7735932	1799409175.6174405	run.failed.exit_nonzero	exit code 1	[]	11799409174.773594	ad85d391:47fb328a	1799409185.479997	\N	1	["leasehold", "leasehold:worktrees"]	local_worktree	\N	\N
236c9b43-9674-49a5-846b-ebd5df8f7181	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo Home >index"]}	completed	0	\N	0	1799409175.6740837	1799409176.2454078	\N	1799409175.6740837	1799409176.2454078	run.completed.ok	task execution completed	[{"kind": "leasehold_grounds", "leasehold_grounds": {"tests": {"commit": "f6aac31944672545afbb6bdf66110e193a870018", "old_tests": "unchanged", "new_tests": "none", "planted_test": "not_known", "changed_tests": [], "shared_files": [], "old_failure": null, "old_output": [], "is_base_red": false, "uncertainty": null}}}]	11799409175.674084	ad85d391:47fb328a	1799409185.715062	\N	1	["leasehold", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:prove", "leasehold:option:source", "leasehold:worktrees"]	local_worktree	\N	\N
58c5a3d6-5d12-423c-9839-5b712fc6f347	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	cancelled	\N	\N	0	1799409174.07966	1799409178.6649866	\N	1799409174.07966	1799409178.6649866	run.cancelled.orchestrator	task application cancelled before lease	[]	11799409174.07966	\N	\N	\N	0	["leasehold", "nobody"]	host	\N	\N
ecba45bb-c9f8-4655-9b1b-3e12ba5b97f3	\N	\N	{}	leasehold:merge	{"task": "236c9b43-9674-49a5-846b-ebd5df8f7181", "name": "title", "base_branch": "main", "limit": "merge:main:8f518f56", "is_revert": false, "is_restored": false, "accepted": null, "repairs": 0, "obstacle": ""}	completed	0	\N	0	1799409176.244789	1799409176.676522	\N	1799409176.244789	1799409176.676522	run.completed.ok	merged into leasehold-merged/main; check passed	[]	11799409175.674084	ad85d391:47fb328a	1799409186.288359	\N	1	["limit:merge:main:8f518f56", "leasehold", "leasehold:option:merge", "leasehold:worktrees", "leasehold:host:ad85d391"]	local_worktree	\N	\N
a372f8be-a973-461e-8fcc-568424d5760b	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "cp draft page"]}	completed	0	\N	0	1799409177.366658	1799409178.1601973	\N	1799409177.366658	1799409178.1601973	run.completed.ok	task execution completed	[]	11799409177.366657	ad85d391:47fb328a	1799409187.586148	\N	1	["leasehold", "leasehold:option:source", "leasehold:worktrees"]	local_worktree	\N	\N
677f8f84-6bfe-456e-a789-ae631f4a803c	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}	completed	0	\N	0	1799409178.376832	1799409178.4709694	\N	1799409178.376832	1799409178.4709694	run.completed.ok	task execution completed	[]	11799409178.376831	ad85d391:47fb328a	1799409188.411896	\N	1	["leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
9b95db3f-e75c-49bf-9915-fca0917c7d75	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}	failed	-9	57d8b8c2-6a69-4000-9f84-15361edfec93	1	1799409181.902591	1799409181.968218	exit code -9	1799409181.902591	1799409181.968218	run.failed.exit_nonzero	exit code -9	[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]	11799409181.902592	ad85d391:47fb328a	1799409191.940331	\N	1	["leasehold"]	host	\N	\N
2ebb7905-cd71-43e6-86f3-b35854386ea2	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "false"]}	retry_wait	\N	\N	0	1799409182.2309973	\N	\N	1799409182.2309973	1799409182.2962356	run.retry_wait.backoff	failure 1 of 2 (exit code 1): next attempt in 21073713.1 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	11799409182.230997	\N	\N	\N	1	["leasehold"]	host	\N	\N
245a0bb1-a83e-40c4-8cee-181b4fb75424	\N	\N	{}	claude	{"prompt": "2. [ ] Style it"}	queued	\N	\N	0	1799409182.5317218	\N	\N	1799409182.5317218	\N	\N	\N	\N	11799409182.531721	\N	\N	\N	0	["limit:claude", "nobody", "leasehold:agents", "leasehold:batches", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:source", "leasehold:option:squash", "leasehold:option:stack", "leasehold:option:stop_unchanged", "leasehold:worktrees", "leasehold:behind"]	local_worktree	\N	\N
0aaca358-f0a6-428d-9e25-39c7e8f4143a	\N	\N	{}	claude	{"prompt": "1. [ ] Add a menu"}	queued	\N	\N	0	1799409182.5317218	\N	\N	1799409182.5317218	\N	\N	\N	\N	11799409182.531721	\N	\N	\N	0	["limit:claude", "nobody", "leasehold:agents", "leasehold:batches", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:source", "leasehold:option:squash", "leasehold:option:stack", "leasehold:option:stop_unchanged", "leasehold:worktrees"]	local_worktree	\N	\N
ca655d70-5587-4d40-bc7a-651fffddbc69	\N	\N	{}	claude	{"prompt": "3. [ ] Drop it"}	cancelled	\N	\N	0	1799409182.5317218	1799409182.9263167	\N	1799409182.5317218	1799409182.9263167	run.cancelled.orchestrator	withdrawn, since it was ticked in its list	[]	11799409182.531721	\N	\N	\N	0	["limit:claude", "nobody", "leasehold:agents", "leasehold:batches", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:source", "leasehold:option:squash", "leasehold:option:stack", "leasehold:option:stop_unchanged", "leasehold:worktrees", "leasehold:behind"]	local_worktree	\N	\N
f7f351ab-6d86-430a-ab04-5818e8b4f60d	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "[ \\"$FIXTURE_ENDS\\" ] || { echo >started; sleep 60; }"]}	running	\N	\N	0	1799409183.2795348	\N	\N	1799409183.2795348	1799409183.3089974	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	11799409183.279535	ad85d391:47fb328a	1799409193.311244	\N	1	["leasehold"]	host	\N	\N
aade3df8-d24c-4302-9472-77ca929df277	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	queued	\N	\N	0	1799409183.4608793	\N	\N	1799409183.4608793	\N	\N	\N	\N	11799409183.46088	\N	\N	host-a:gpu-exclusive	0	["leasehold", "gpu-exclusive"]	host	\N	\N
7d376ad7-9b2c-4644-a5dc-b7e165b3a9ce	\N	\N	{}	agent	{"action_prompt": "tidy up"}	queued	\N	\N	0	1799409183.5013227	\N	\N	1799409183.5013227	\N	\N	\N	\N	1799409183.5013227	\N	\N	\N	0	[]	host	\N	\N
d50a5e7b-ba59-4fed-a085-27251895c396	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "[ \\"$COLOUR\\" = blue ]"]}	queued	\N	\N	0	1799409183.5568926	\N	\N	1799409183.5568926	\N	\N	\N	\N	11799409183.556892	\N	\N	\N	0	["leasehold"]	host	\N	\N
33ee64c8-0342-4953-af19-5ea07da7f2d6	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	waiting_dependency	\N	\N	0	1799409183.6207814	\N	\N	1799409183.6207814	1799409183.6207814	run.waiting_dependency.tasks	waiting for its dependencies	[]	11799409183.62078	\N	\N	\N	0	["leasehold"]	host	\N	\N
b7d9f512-a274-4095-bf08-db24690148b4	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	waiting_dependency	\N	\N	0	1799409183.4134982	\N	\N	1799409183.4134982	1799409183.4134982	run.waiting_dependency.not_before	waiting for its start time	[]	11799409183.413498	\N	\N	\N	0	["leasehold", "leasehold:paused"]	host	\N	\N
3e2a6a07-caca-42f8-9e20-adc32c754bcc	\N	\N	{}	leasehold:merge	{"task": "5b3934d8-90e5-46e4-82ef-097134c11303", "name": "typo", "base_branch": "main", "limit": "merge:main:8c9add61", "is_revert": false, "is_restored": false, "accepted": "", "repairs": 0, "obstacle": ""}	queued	\N	\N	0	1799409184.099249	\N	\N	1799409184.099249	\N	\N	\N	\N	11799409184.099249	\N	\N	\N	0	["limit:merge:main:8c9add61", "leasehold", "leasehold:option:merge", "leasehold:worktrees", "leasehold:host:ad85d391"]	local_worktree	\N	\N
48551082-a4a1-491a-b11c-5456fc0b575c	\N	\N	{}	claude	{"prompt": "once more"}	queued	\N	\N	0	1799409184.3755045	\N	\N	1799409184.3755045	\N	\N	\N	\N	11799409184.375504	\N	\N	\N	0	["limit:claude", "leasehold:agents", "leasehold:host:ad85d391"]	host	\N	\N
6cee201e-f6eb-449a-8b03-1a9c367183c0	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}	queued	\N	\N	0	1799409184.4864368	\N	\N	1799409184.4864368	\N	\N	\N	\N	11799409184.486437	\N	\N	\N	0	["limit:batch:pending:e8c717f3", "leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
f8b59b11-827b-49cc-9796-2bc848872f75	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}	queued	\N	\N	0	1799409184.4864368	\N	\N	1799409184.4864368	\N	\N	\N	\N	11799409184.486437	\N	\N	\N	0	["limit:batch:pending:e8c717f3", "leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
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
created_at	1799409171
\.


--
-- Data for Name: status_transitions; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, reason_summary, evidence_refs, source, actor, created_at, metadata) FROM stdin;
01a2f524ff0b70eea6d1bf7f99627c89	schedule_run	4c3adfc6-5280-4540-9fea-2bddf743f99e	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409172.2356462	{}
01a2f524ff3673d38800213c4fc86039	schedule_run	4c3adfc6-5280-4540-9fea-2bddf743f99e	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799409172.27803	{}
01a2f52500bf70039935efa2284b965a	schedule_run	4f0bf70c-d3f8-4e8f-9794-b40ba8bbc12e	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409172.6716237	{}
01a2f525011c7508b5a76e86566c7759	schedule_run	4f0bf70c-d3f8-4e8f-9794-b40ba8bbc12e	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799409172.7649052	{}
01a2f525045d76d596854c0bdfee95de	schedule_run	608b371e-7a72-49d6-afbe-cb82b74c35dd	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409173.597845	{}
01a2f525048a71fa852a4d4a238fcd70	schedule_run	608b371e-7a72-49d6-afbe-cb82b74c35dd	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799409173.6425219	{}
01a2f52504ab723683362052df4bdfd5	schedule_run	3ab9ca27-32ee-4681-bcfe-e0e1dab157e3	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409173.6757526	{}
01a2f52504c67314b42fffc1ae589221	schedule_run	3ab9ca27-32ee-4681-bcfe-e0e1dab157e3	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799409173.7029223	{}
01a2f52504cf705c821b72a1cd73ba38	schedule_run	bcd4dee8-3e25-415a-8081-2c7f4ac225ac	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409173.7118344	{}
01a2f52504e271b38116baa7b6b576c9	schedule_run	bcd4dee8-3e25-415a-8081-2c7f4ac225ac	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799409173.7304084	{}
01a2f52504fb70f0ba603e0e9103683e	schedule_run	9e84b861-862b-447f-b2c6-cb512f02cca2	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409173.7552292	{}
01a2f52505137455a1cd4444f9dade0d	schedule_run	19f49a5b-bdae-4077-bae4-0747070def46	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409173.779735	{}
01a2f5250524720ab2816b28ab5ae06b	schedule_run	19f49a5b-bdae-4077-bae4-0747070def46	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799409173.7968214	{}
01a2f525053c776f981014db86bc6369	schedule_run	9e84b861-862b-447f-b2c6-cb512f02cca2	running	failed	run.failed.exit_nonzero	exit code 7	[]	system	task_worker	1799409173.8202722	{}
01a2f525054d737db5cfd7b581a1bda3	schedule_run	57d8b8c2-6a69-4000-9f84-15361edfec93	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409173.837299	{}
01a2f525055477329bcb407d666dd0c7	dispatch	01a2f5250524720ab2816b28ab5ae06b	pending	delivering	dispatch.delivering.attempt	attempt 1 of 1 by ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409173.8447773	{}
01a2f525056d757f8ed3f1ef690f2f86	dispatch	01a2f525053c776f981014db86bc6369	pending	delivering	dispatch.delivering.attempt	attempt 1 of 12 by ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409173.8699284	{}
01a2f5250578704cac41729eb207c6ac	dispatch	01a2f5250524720ab2816b28ab5ae06b	delivering	dead_letter	dispatch.dead_letter.max_attempts	exit code 1	[]	system	ad85d391:47fb328a	1799409173.880588	{}
01a2f525058171cdbe90ffcc7ac3ded8	schedule_run	57d8b8c2-6a69-4000-9f84-15361edfec93	running	failed	run.failed.exit_nonzero	exit code -9	[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]	system	task_worker	1799409173.8894455	{}
01a2f525058e7242b0351e4dd720e1c8	dispatch	01a2f525053c776f981014db86bc6369	delivering	delivered	dispatch.delivered.transport_ok	the receiver accepted it	[]	system	ad85d391:47fb328a	1799409173.9020505	{}
01a2f525059c747a94eb3e7d2287033f	schedule_run	09ea9992-0088-45d7-8daf-6248b3984d7f	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409173.9162378	{}
01a2f52505ad76e6b09d99172c1b7d3c	schedule_run	6de879b1-4431-4e5b-a0ce-0b497504dfb4	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409173.9333994	{}
01a2f52505bf7231b2154a05ef971aba	schedule_run	09ea9992-0088-45d7-8daf-6248b3984d7f	running	retry_wait	run.retry_wait.backoff	failure 1 of 3 (exit code 1): next attempt in 0.0 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	system	task_worker	1799409173.9512956	{}
01a2f52505dd72f5b97b65a082c606a0	schedule_run	09ea9992-0088-45d7-8daf-6248b3984d7f	retry_wait	queued	run.queued.retry_due	backoff elapsed	[]	system	task_worker	1799409173.9813116	{}
01a2f52505f8740a87c2ee7cc7bfeb2b	schedule_run	09ea9992-0088-45d7-8daf-6248b3984d7f	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409174.0079994	{}
01a2f52505f8740a87c2ee7d1bd43af7	schedule_run	1cc8d5f3-84be-4248-bc87-fcd08888dc90	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409174.0080733	{}
01a2f525063e77fea124ee4ed71b4c36	schedule_run	6de879b1-4431-4e5b-a0ce-0b497504dfb4	running	timed_out	run.timed_out.deadline	the task took longer than its 0.1 s	[]	system	task_worker	1799409174.0786703	{}
01a2f525065376bea2b944b5e51664bf	schedule_run	09ea9992-0088-45d7-8daf-6248b3984d7f	running	retry_wait	run.retry_wait.backoff	failure 2 of 3 (exit code 1): next attempt in 0.0 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	system	task_worker	1799409174.0992107	{}
01a2f52506787660b6f8b35cf5c44215	schedule_run	1cc8d5f3-84be-4248-bc87-fcd08888dc90	running	failed	run.failed.contract_unmet	exit code 0, but the contract is not met: the check "false" ended with exit code 1	[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\\"false\\"", "timeout": 60.0, "end": {"failed": 1}}}}}]	system	task_worker	1799409174.136194	{}
01a2f5250682737fb29af9a4fe26771b	schedule_run	09ea9992-0088-45d7-8daf-6248b3984d7f	retry_wait	queued	run.queued.retry_due	backoff elapsed	[]	system	task_worker	1799409174.1466177	{}
01a2f52506a872dea0469bb37ee0880d	schedule_run	09ea9992-0088-45d7-8daf-6248b3984d7f	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409174.184536	{}
01a2f52506a872dea0469bb48fe96407	schedule_run	929e57d4-77dc-4c26-93bd-e392ec2c1a3d	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409174.1845958	{}
01a2f52506dd7744a97f3fe448951cc9	schedule_run	09ea9992-0088-45d7-8daf-6248b3984d7f	running	failed	run.failed.exit_nonzero	exit code 1	[]	system	task_worker	1799409174.23792	{}
01a2f525072077c7a60950734f18e9ef	schedule_run	929e57d4-77dc-4c26-93bd-e392ec2c1a3d	running	failed	run.failed.exit_nonzero	step 2: exit code 1	[]	system	task_worker	1799409174.304862	{}
01a2f5250724713991063c9a9c0a57e9	schedule_run	053362bb-831e-4f5a-8549-559bd32a35a9	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409174.3084304	{}
01a2f52507c4707589436e06d0d27bdb	schedule_run	053362bb-831e-4f5a-8549-559bd32a35a9	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799409174.4684992	{}
01a2f525083f71fba14cb6926fe5bd22	schedule_run	5b3934d8-90e5-46e4-82ef-097134c11303	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409174.5914195	{}
01a2f52509277669989a196c93e77273	schedule_run	32c20a4d-3dc4-4d43-b959-415263d28c5a	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409174.8238833	{}
01a2f52509ba75c0a13b0a9306d464bb	schedule_run	06e3d3d0-d295-484c-a749-c0412962b9d5	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409174.9705172	{}
01a2f52509ba75c0a13b0a941fc11d69	schedule_run	fe9e2e8e-40d4-418b-8c93-a33de3924346	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409174.9705646	{}
01a2f52509f177ebb9ffcff361ae4b47	schedule_run	fe9e2e8e-40d4-418b-8c93-a33de3924346	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799409175.0256033	{}
01a2f52509f7731599ff6a945177a21e	schedule_run	d0f158cc-bcb1-4738-aa96-9c0a4e49ec4b	queued	skipped	run.skipped.expired	expired before it started	[]	system	task_worker	1799409175.0313725	{}
01a2f52509fe751dbc18eb9cc2a716e0	schedule_run	06e3d3d0-d295-484c-a749-c0412962b9d5	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799409175.038073	{}
01a2f5250c8c77b281501f24018018e9	schedule_run	5b3934d8-90e5-46e4-82ef-097134c11303	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799409175.6924121	{}
01a2f5250c41763b8f13d7fc9c7871b2	schedule_run	32c20a4d-3dc4-4d43-b959-415263d28c5a	running	failed	run.failed.exit_nonzero	exit code 1	[]	system	task_worker	1799409175.6174405	{}
01a2f5250ca272e49137284a786a4002	schedule_run	236c9b43-9674-49a5-846b-ebd5df8f7181	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409175.71434	{}
01a2f5250eb5767e9b1a32e83b8f55f8	schedule_run	236c9b43-9674-49a5-846b-ebd5df8f7181	running	completed	run.completed.ok	task execution completed	[{"kind": "leasehold_grounds", "leasehold_grounds": {"tests": {"commit": "f6aac31944672545afbb6bdf66110e193a870018", "old_tests": "unchanged", "new_tests": "none", "planted_test": "not_known", "changed_tests": [], "shared_files": [], "old_failure": null, "old_output": [], "is_base_red": false, "uncertainty": null}}}]	system	task_worker	1799409176.2454078	{}
01a2f5250ede75b49eedec2a96bd0f15	schedule_run	ecba45bb-c9f8-4655-9b1b-3e12ba5b97f3	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409176.286587	{}
01a2f5251064777184c5b7ebd40066c8	schedule_run	ecba45bb-c9f8-4655-9b1b-3e12ba5b97f3	running	completed	run.completed.ok	merged into leasehold-merged/main; check passed	[]	system	task_worker	1799409176.676522	{}
01a2f52513ec773cad9f234dc2b9f458	schedule_run	a372f8be-a973-461e-8fcc-568424d5760b	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409177.5808907	{}
01a2f52516307585aa6b2fe8a7497317	schedule_run	a372f8be-a973-461e-8fcc-568424d5760b	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799409178.1601973	{}
01a2f525172a74d58fb3076b99edf75d	schedule_run	677f8f84-6bfe-456e-a789-ae631f4a803c	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409178.4109347	{}
01a2f5251766717f86f3b6ee12849e28	schedule_run	677f8f84-6bfe-456e-a789-ae631f4a803c	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799409178.4709694	{}
01a2f525182877c5a2211a46af75c1ca	schedule_run	58c5a3d6-5d12-423c-9839-5b712fc6f347	queued	cancelled	run.cancelled.orchestrator	task application cancelled before lease	[]	operator	user-a@host-a	1799409178.6649866	{}
01a2f52524f3747e8043d7e0f6d5c184	schedule_run	9b95db3f-e75c-49bf-9915-fca0917c7d75	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409181.9394007	{}
01a2f52525107203b86174a1c2f53deb	schedule_run	9b95db3f-e75c-49bf-9915-fca0917c7d75	running	failed	run.failed.exit_nonzero	exit code -9	[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]	system	task_worker	1799409181.968218	{}
01a2f525264371ac8a86f973db46f8f1	schedule_run	2ebb7905-cd71-43e6-86f3-b35854386ea2	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409182.2754333	{}
01a2f525265874eca608628ad022ac09	schedule_run	2ebb7905-cd71-43e6-86f3-b35854386ea2	running	retry_wait	run.retry_wait.backoff	failure 1 of 2 (exit code 1): next attempt in 21073713.1 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	system	task_worker	1799409182.2962356	{}
01a2f52528ce7704b51c39018df434c0	schedule_run	ca655d70-5587-4d40-bc7a-651fffddbc69	queued	cancelled	run.cancelled.orchestrator	withdrawn, since it was ticked in its list	[]	operator	user-a@host-a	1799409182.9263167	{}
01a2f5252a4d70338e3a86eb6c960ba6	schedule_run	f7f351ab-6d86-430a-ab04-5818e8b4f60d	queued	running	run.started.ok	claimed by host worker ad85d391:47fb328a	[]	system	ad85d391:47fb328a	1799409183.3089974	{}
01a2f5252ab573c29076a91ad9379077	schedule_run	b7d9f512-a274-4095-bf08-db24690148b4	queued	waiting_dependency	run.waiting_dependency.not_before	waiting for its start time	[]	operator	user-a@host-a	1799409183.4134982	{}
01a2f5252b857757a56d1dbe7aaf22d8	schedule_run	33ee64c8-0342-4953-af19-5ea07da7f2d6	queued	waiting_dependency	run.waiting_dependency.tasks	waiting for its dependencies	[]	operator	user-a@host-a	1799409183.6207814	{}
\.


--
-- Data for Name: workers; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.workers (worker_id, advertised_capabilities, execution_targets, last_heartbeat_at, leased_run_id) FROM stdin;
ad85d391:47fb328a	["leasehold", "leasehold:formats", "leasehold:batches", "leasehold:billed", "leasehold:check-only", "leasehold:rejected", "leasehold:option:base_tip", "leasehold:option:check_env", "leasehold:option:check_paths", "leasehold:option:cpus", "leasehold:option:has_max_failures", "leasehold:option:isolate", "leasehold:option:li_branch", "leasehold:option:mem", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:metric", "leasehold:option:min_isolation", "leasehold:option:network", "leasehold:option:new_session", "leasehold:option:no_prepare", "leasehold:option:on_host", "leasehold:option:output_file", "leasehold:option:parallel_checks", "leasehold:option:prove", "leasehold:option:repair", "leasehold:option:resumes", "leasehold:option:source", "leasehold:option:squash", "leasehold:option:stack", "leasehold:option:stagger", "leasehold:option:stop_unchanged", "leasehold:option:trust_values", "leasehold:option:update_base", "leasehold:option:use_reserve", "leasehold:option:isolate=strict", "leasehold:on:host-a", "leasehold:capacity:cpus:2", "leasehold:capacity:mem:24101", "leasehold:enforces-mem", "leasehold:agents", "leasehold:worktrees", "leasehold:quotas", "leasehold:extends", "leasehold:studio:ad85d391", "leasehold:host:ad85d391"]	["host"]	1799409172.1678703	\N
\.


--
-- Name: leasehold_events_number_seq; Type: SEQUENCE SET; Schema: public; Owner: -
--

SELECT pg_catalog.setval('public.leasehold_events_number_seq', 96, true);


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
-- Name: leasehold_code leasehold_code_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_code
    ADD CONSTRAINT leasehold_code_pkey PRIMARY KEY (batch_id, id);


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
-- Name: leasehold_kept_runs leasehold_kept_runs_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_kept_runs
    ADD CONSTRAINT leasehold_kept_runs_pkey PRIMARY KEY (batch_id, number, task_id);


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
-- Name: leasehold_provenance leasehold_provenance_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_provenance
    ADD CONSTRAINT leasehold_provenance_pkey PRIMARY KEY (task_id, attempt);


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
-- Name: leasehold_behind; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_behind ON public.schedule_runs USING btree (id) WHERE (((required_capabilities)::text ~~ '%"leasehold:behind"%'::text) AND (status = ANY (ARRAY['queued'::text, 'waiting_dependency'::text])));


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
-- Name: leasehold_watched; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_watched ON public.leasehold_results USING btree (task_id) WHERE (examined_tips IS NOT NULL);


--
-- Name: leasehold_withdrawn; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX leasehold_withdrawn ON public.leasehold_batch_tasks USING btree (batch_id) WHERE (withdrawn_id IS NOT NULL);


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
-- Name: leasehold_provenance leasehold_provenance_task_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leasehold_provenance
    ADD CONSTRAINT leasehold_provenance_task_id_fkey FOREIGN KEY (task_id) REFERENCES public.schedule_runs(id) ON DELETE CASCADE;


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


