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
000-leasehold-0.2	2027-01-03 10:13:55.951047
\.


--
-- Data for Name: dispatch_outbox; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.dispatch_outbox (id, kind, deliver_to, payload, dedup_key, status, attempt, max_attempts, next_attempt_at, ack_required, ack_token, session_id, schedule_run_id, last_error, created_at, expires_at, updated_at) FROM stdin;
01a2db0ab0107434afc8e34c4faac7fd	leasehold.task_ended	command:tell	{"type": "leasehold.task_ended", "event": "01a2db0ab0107434afc8e34c4faac7fd", "timestamp": "2027-01-03T10:14:00.464Z", "data": {"task_id": "4863f0fa-22c5-4cda-b39b-ccb18f4a4896", "kind": "command", "status": "failed", "reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "created_at": 1798971240.048372, "ended_at": 1798971240.4647613, "run_id": "4863f0fa-22c5-4cda-b39b-ccb18f4a4896", "name": null, "needs_attention": true, "branch": null, "diffstat": null}, "title": "Task 4863f0fa failed", "text": "Task 4863f0fa failed after 207 ms: exit code 7."}	leasehold.task_ended:4863f0fa-22c5-4cda-b39b-ccb18f4a4896	delivered	1	12	11798971255.65933	0	\N	\N	4863f0fa-22c5-4cda-b39b-ccb18f4a4896	\N	1798971240.4647613	\N	1798971240.7318506
01a2db0ab01e709e951b66d20c6a3692	leasehold.task_ended	command:false	{"type": "leasehold.task_ended", "event": "01a2db0ab01e709e951b66d20c6a3692", "timestamp": "2027-01-03T10:14:00.478Z", "data": {"task_id": "b71c4029-99e8-4fff-a446-84b589f7e485", "kind": "command", "status": "completed", "reason_code": "run.completed.ok", "exit_code": 0, "attempts": 1, "created_at": 1798971240.2974527, "ended_at": 1798971240.4789145, "run_id": "b71c4029-99e8-4fff-a446-84b589f7e485", "name": null, "needs_attention": false, "branch": null, "diffstat": null}, "title": "Task b71c4029 completed", "text": "Task b71c4029 completed in 44 ms."}	leasehold.task_ended:b71c4029-99e8-4fff-a446-84b589f7e485	dead_letter	1	1	11798971255.66733	0	\N	\N	b71c4029-99e8-4fff-a446-84b589f7e485	exit code 1	1798971240.4789145	\N	1798971240.7319796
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
581883f8-c974-4a7a-ac59-e888a6e0f1fb	1	1798971242.5957243	claude	894c178f-0ef8-4ab0-9469-a923df4fdecc	The work is done.\n\n- first finding\n- second finding	[]	\N	0	\N	key
\.


--
-- Data for Name: leasehold_attempts; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_attempts (task_id, attempt, owner, ended_at, ended_by, exit_code, signal, core_dumped, user_seconds, system_seconds, max_rss_kib, leftovers, input_tokens, output_tokens, cost_usd) FROM stdin;
07031156-da49-4c48-bbf8-27b3de3c13da	1	a7682e5a:cb029ee4	1798971239.914856	task	0	\N	0	0.001173	0	17032	0	\N	\N	\N
a8278098-ad10-4ad4-b933-7b167e3f8ec5	1	a7682e5a:cb029ee4	1798971240.0587494	task	0	\N	0	0	0.001521	19720	0	\N	\N	\N
704e6089-4f81-432d-b102-a45c1338001d	1	a7682e5a:cb029ee4	1798971240.1835966	task	0	\N	0	0.001176	0	19720	0	\N	\N	\N
4863f0fa-22c5-4cda-b39b-ccb18f4a4896	1	a7682e5a:cb029ee4	1798971240.4647613	task	7	\N	0	0.001055	0	19720	0	\N	\N	\N
b71c4029-99e8-4fff-a446-84b589f7e485	1	a7682e5a:cb029ee4	1798971240.4789145	task	0	\N	0	0.001056	0	19720	0	\N	\N	\N
77c4fd97-3d3c-4f6e-a88e-797908ba4535	1	a7682e5a:cb029ee4	1798971240.7310843	task	\N	9	0	0.001148	0	19720	0	\N	\N	\N
f9f87040-6134-485f-aac8-19242943c93f	1	a7682e5a:cb029ee4	1798971240.8457217	task	1	\N	0	0.001765	0	17056	0	\N	\N	\N
e59f8221-2f94-4864-af7d-3f56c72bb079	1	a7682e5a:cb029ee4	1798971241.2072268	timeout	\N	15	0	0.001514	0.002027	19720	1	\N	\N	\N
54a8a89a-85a1-463f-9a5b-a16a71e0ab6d	1	a7682e5a:cb029ee4	1798971241.2714396	task	0	\N	0	0.009713	0.010185	35280	0	\N	\N	\N
f9f87040-6134-485f-aac8-19242943c93f	2	a7682e5a:cb029ee4	1798971241.7477472	task	1	\N	0	0.001414	0	16800	0	\N	\N	\N
f9f87040-6134-485f-aac8-19242943c93f	3	a7682e5a:cb029ee4	1798971242.160717	task	1	\N	0	0	0.00194	18976	0	\N	\N	\N
2499078d-dc74-4991-9a01-9f7882b68b62	1	a7682e5a:cb029ee4	1798971242.4119878	task	1	\N	0	0.011146	0.016731	33344	0	\N	\N	\N
581883f8-c974-4a7a-ac59-e888a6e0f1fb	1	a7682e5a:cb029ee4	1798971242.6075633	task	0	\N	0	0.010831	0.01545	19104	0	3000	300	0.018
7db9fbb6-a078-4aa9-ab80-0872422b1f17	1	a7682e5a:cb029ee4	1798971244.085249	task	0	\N	0	0	0.002021	17056	0	\N	\N	\N
a2dfdd54-2821-4d73-a3e6-a2b1bba1dd7e	1	a7682e5a:cb029ee4	1798971244.078545	task	0	\N	0	0.001794	0	17056	0	\N	\N	\N
ec0d8752-6f69-4358-9b75-9b3eaf041aea	1	a7682e5a:cb029ee4	1798971245.1104517	task	0	\N	0	0.065498	0.074779	34304	0	\N	\N	\N
6b6a5927-28d7-4384-b038-bd3c754047c4	1	a7682e5a:cb029ee4	1798971244.250985	task	1	\N	0	0.029227	0.040594	31788	0	\N	\N	\N
a8ed2fd1-ee85-4977-8730-99305806f4f1	1	a7682e5a:cb029ee4	1798971247.316805	task	0	\N	0	0.086706	0.062982	34528	0	\N	\N	\N
f9fd74c4-5d66-4258-b029-e377f0a96603	1	a7682e5a:cb029ee4	1798971248.880405	task	0	\N	0	0.072234	0.068508	35012	0	\N	\N	\N
1000d5a9-22e4-4e81-a5f6-08d11e198175	1	a7682e5a:cb029ee4	1798971251.4288707	task	0	\N	0	0.032492	0.036525	31836	0	\N	\N	\N
b1ec45e4-c26e-4989-98f3-9db213eb5f79	1	a7682e5a:cb029ee4	1798971257.4258683	task	\N	9	0	0.001839	0	16800	0	\N	\N	\N
87b45264-39a6-4ac8-9779-2c6f332a8233	1	a7682e5a:cb029ee4	1798971257.802293	task	1	\N	0	0.001428	0	19360	0	\N	\N	\N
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
c04b119a-1afb-4427-b3af-c8883936ddca	1	7db9fbb6-a078-4aa9-ab80-0872422b1f17	completed	["1"]	\N
c04b119a-1afb-4427-b3af-c8883936ddca	2	a2dfdd54-2821-4d73-a3e6-a2b1bba1dd7e	completed	["2"]	\N
c728ad2b-4a83-4b7e-972c-b1deb006b57c	1	6ec2084a-dc24-49b3-bd80-ce46acb2eee7	queued	["1"]	\N
c728ad2b-4a83-4b7e-972c-b1deb006b57c	2	aafd6580-2627-4496-ad35-2e64c9c5fdea	queued	["2"]	\N
\.


--
-- Data for Name: leasehold_batches; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_batches (id, name, description, column_names, created_at, limit_name, max_parallel, halt_after, old_failures, is_halted, notify, reopened, ended_at, ended_as, submitter, repository, appended_at) FROM stdin;
c04b119a-1afb-4427-b3af-c8883936ddca	sweep	echo acc 0.{n}	["n"]	1798971243.5636666	\N	\N	\N	0	0	\N	0	1798971244.085249	completed	user-a@host-a		\N
c728ad2b-4a83-4b7e-972c-b1deb006b57c	pending	echo acc 0.{n}	["n"]	1798971259.306993	batch:pending:c728ad2b	1	\N	0	0	\N	0	\N	\N	user-a@host-a		\N
\.


--
-- Data for Name: leasehold_bundles; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_bundles (commit_id, base, stored_at, data) FROM stdin;
8799b7a72d080be77d53daf74f4d9d82b293fd76	\N	1798971249.7737117	\\x23207632206769742062756e646c650a2d623636376534636439646462613065663364616163333331353831633263393638353531656632312046697273740a3837393962376137326430383062653737643533646166373466346439643832623239336664373620726566732f6c65617365686f6c642f62756e646c652f613738653631623239613136613538300a0a5041434b00000002000000039d0b789c8dca5b0ac2301046e1f7ac22ef827426d70111f7e00aa6c91f146c2b6504976f97e079fc38b6039ee23cb2d4288adcca241cd3501aa9a040998839650452f7d61dabf939e782d8baf43eeb8411ba6a0b8152a5c64d724d8930989c7eecb1eddefcc56ef8eaf27ee1dcb6e5eaa94895421ca33f4d47eed0e56986bf667747dbd6ee7e735f367fa204789c3334303033315148294a4c2b61e0b2b8bbd2e4829b4de8f1e5b23cb201476bcd6ed81a421464e6a5a45630c4157d8fd9c278f1d4f6f8bcf9ac62aaeaf9f9ff7b00ed3c186239789c2bcd2b282dce484de1020013440377cc7dae64b168b3efb99fbe75ad1bc38ebc54a159
72b3dd4f9a575645dc040af6924a90ce1cd7c8a5	8799b7a72d080be77d53daf74f4d9d82b293fd76	1798971251.3522718	\\x23207632206769742062756e646c650a2d38373939623761373264303830626537376435336461663734663464396438326232393366643736205365636f6e640a3732623364643466396135373536343564633034306166363932346139306365316364376338613520726566732f6c65617365686f6c642f62756e646c652f376531626138623536373363303331330a0a5041434b00000002000000029f10789c8d8d3b4e04311005739fc2393272fb336d23842027e4026d779b45ec30d66c23717c1c12f2c252959e9e223675ef03e1e8998348c4c805a2df1a63ecd2887bcb1db711cda453bed416acb52161605f7c1344ce9169601a892b97d0428d837133f4ad97e3b46a1ff5597e689f57b9efc7fe64016ba908217b7be7d7cca2fb87aafc4b367d5a3e69a89df42ec6bc0adde4725cd9bdd1edf3c1c292385375214872490a38ca6373be3080402d80f94ff4b27ef7a9ab33bf76254f20a206789c3334303033315148294a4c2b61e0b2b8bbd2e4829b4de8f1e5b23cb201476bcd6ed81a421464e6a5a45630c4157d8fd9c278f1d4f6f8bcf9ac62aaeaf9f9ff7ba00a0a12d353b11a00009b4723827cb00a3952ee6ffc9ffe6ec2bf4942bb19b911bd
\.


--
-- Data for Name: leasehold_conversations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_conversations (id, session, host, directory, input_tokens, output_tokens, cost_usd) FROM stdin;
581883f8-c974-4a7a-ac59-e888a6e0f1fb	894c178f-0ef8-4ab0-9469-a923df4fdecc	a7682e5a	/fixture	3000	300	0.018
\.


--
-- Data for Name: leasehold_dependencies; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_dependencies (task_id, after_id, must_complete, ended_as) FROM stdin;
61c9ab9f-333a-4bc2-a165-bfa97a5de481	d726b1be-3b89-4c5f-a203-e9b0699c29b2	1	\N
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
1	12393	1798971237.1945944	c73d469d-9cca-42d1-ae24-92f466f1798b	queued	\N
2	12400	1798971237.6068976	c73d469d-9cca-42d1-ae24-92f466f1798b	\N	01a2db0aa4e6700590cd60f503e7fa18
3	12403	1798971237.7669322	c73d469d-9cca-42d1-ae24-92f466f1798b	\N	01a2db0aa586750f85282ef928955bb7
4	12430	1798971239.650981	07031156-da49-4c48-bbf8-27b3de3c13da	queued	\N
5	12435	1798971239.7687871	a8278098-ad10-4ad4-b933-7b167e3f8ec5	queued	\N
6	12436	1798971239.7910526	07031156-da49-4c48-bbf8-27b3de3c13da	\N	01a2db0aad6f71fdbce5a0ac68d5cb95
7	12443	1798971239.914856	07031156-da49-4c48-bbf8-27b3de3c13da	\N	01a2db0aadea7634a657618143410e4a
8	12444	1798971239.9156592	704e6089-4f81-432d-b102-a45c1338001d	queued	\N
9	12447	1798971239.9261048	a8278098-ad10-4ad4-b933-7b167e3f8ec5	\N	01a2db0aadf673cf9468cc9f27d1a0ad
10	12452	1798971240.0587494	a8278098-ad10-4ad4-b933-7b167e3f8ec5	\N	01a2db0aae7a728cb5b7e04f98a8d414
11	12455	1798971240.0803912	704e6089-4f81-432d-b102-a45c1338001d	\N	01a2db0aae907439aaf6f39964d39b7b
12	12454	1798971240.048372	4863f0fa-22c5-4cda-b39b-ccb18f4a4896	queued	\N
13	12461	1798971240.1835966	704e6089-4f81-432d-b102-a45c1338001d	\N	01a2db0aaef771348aeeed9f7e5da2d5
14	12464	1798971240.2568405	4863f0fa-22c5-4cda-b39b-ccb18f4a4896	\N	01a2db0aaf4073cdb336d5c7e34b1fde
15	12468	1798971240.2974527	b71c4029-99e8-4fff-a446-84b589f7e485	queued	\N
16	12471	1798971240.394687	77c4fd97-3d3c-4f6e-a88e-797908ba4535	queued	\N
17	12474	1798971240.4342048	b71c4029-99e8-4fff-a446-84b589f7e485	\N	01a2db0aaff272a7901b68898033df10
18	12475	1798971240.4571178	f9f87040-6134-485f-aac8-19242943c93f	queued	\N
19	12477	1798971240.4647613	4863f0fa-22c5-4cda-b39b-ccb18f4a4896	\N	01a2db0ab0107434afc8e34c4faac7fd
20	12480	1798971240.5106733	77c4fd97-3d3c-4f6e-a88e-797908ba4535	\N	01a2db0ab03e70f099a54e78b24292be
21	12480	1798971240.5107403	f9f87040-6134-485f-aac8-19242943c93f	\N	01a2db0ab03e70f099a54e795aadf90b
22	12482	1798971240.4789145	b71c4029-99e8-4fff-a446-84b589f7e485	\N	01a2db0ab01e709e951b66d20c6a3692
23	12489	1798971240.638188	e59f8221-2f94-4864-af7d-3f56c72bb079	queued	\N
24	12495	1798971240.7310843	77c4fd97-3d3c-4f6e-a88e-797908ba4535	\N	01a2db0ab11b71f2a2b00bb8256b43a9
25	12499	1798971240.7709553	54a8a89a-85a1-463f-9a5b-a16a71e0ab6d	queued	\N
26	12504	1798971240.8457217	f9f87040-6134-485f-aac8-19242943c93f	\N	01a2db0ab18d751cb28b7fce71350329
27	12509	1798971240.9643123	e59f8221-2f94-4864-af7d-3f56c72bb079	\N	01a2db0ab20471809d4ed734cf76662b
28	12509	1798971240.9643965	54a8a89a-85a1-463f-9a5b-a16a71e0ab6d	\N	01a2db0ab20471809d4ed735d092eef3
29	12510	1798971240.9828856	3396f687-6a6e-4ee6-be69-55a1ffa99b19	queued	\N
30	12523	1798971241.2072268	e59f8221-2f94-4864-af7d-3f56c72bb079	\N	01a2db0ab2f77167b0b784f59cdab31e
31	12525	1798971241.232536	76abd987-cbdb-47ce-a373-7040de5396d8	queued	\N
32	12527	1798971241.2480352	f9f87040-6134-485f-aac8-19242943c93f	\N	01a2db0ab320703c899f0c8401e5871a
33	12532	1798971241.2714396	54a8a89a-85a1-463f-9a5b-a16a71e0ab6d	\N	01a2db0ab33770e2b255c736107930b3
34	12537	1798971241.4503176	f9f87040-6134-485f-aac8-19242943c93f	\N	01a2db0ab3ea70b08566770caa043aa1
35	12540	1798971241.4741185	2499078d-dc74-4991-9a01-9f7882b68b62	queued	\N
36	12543	1798971241.7477472	f9f87040-6134-485f-aac8-19242943c93f	\N	01a2db0ab513719c8f5dac2551f22999
37	12546	1798971241.9037998	f9f87040-6134-485f-aac8-19242943c93f	\N	01a2db0ab5af74c2ace89a8fbe05bf9a
38	12547	1798971241.920257	3396f687-6a6e-4ee6-be69-55a1ffa99b19	\N	01a2db0ab5c074aab78a5559c8321e57
39	12549	1798971242.0269015	f9f87040-6134-485f-aac8-19242943c93f	\N	01a2db0ab62a726c8b992899270c997d
40	12549	1798971242.0269907	2499078d-dc74-4991-9a01-9f7882b68b62	\N	01a2db0ab62a726c8b99289a97689813
41	12550	1798971242.0224404	581883f8-c974-4a7a-ac59-e888a6e0f1fb	queued	\N
42	12553	1798971242.160717	f9f87040-6134-485f-aac8-19242943c93f	\N	01a2db0ab6b07744ac3f4dd550d31203
43	12555	1798971242.2833703	581883f8-c974-4a7a-ac59-e888a6e0f1fb	\N	01a2db0ab72b72f7a4bb00b47fb2bb43
44	12558	1798971242.4119878	2499078d-dc74-4991-9a01-9f7882b68b62	\N	01a2db0ab7ab72eb8765a58e0ac23e92
45	12563	1798971242.6075633	581883f8-c974-4a7a-ac59-e888a6e0f1fb	\N	01a2db0ab86f73b0a18b076b53a9429e
46	12566	1798971242.7485456	ec0d8752-6f69-4358-9b75-9b3eaf041aea	queued	\N
47	12568	1798971242.8117323	ec0d8752-6f69-4358-9b75-9b3eaf041aea	\N	01a2db0ab93b75448465268c79bdfd6b
48	12574	1798971243.1907096	6b6a5927-28d7-4384-b038-bd3c754047c4	queued	\N
49	12575	1798971243.291097	6b6a5927-28d7-4384-b038-bd3c754047c4	\N	01a2db0abb1b7728a6bf1d91459193b5
50	12583	1798971243.5636666	7db9fbb6-a078-4aa9-ab80-0872422b1f17	queued	\N
51	12583	1798971243.5636666	a2dfdd54-2821-4d73-a3e6-a2b1bba1dd7e	queued	\N
52	12586	1798971243.763559	7db9fbb6-a078-4aa9-ab80-0872422b1f17	\N	01a2db0abcf375f98cc2d0edf035bad8
53	12586	1798971243.7636526	a2dfdd54-2821-4d73-a3e6-a2b1bba1dd7e	\N	01a2db0abcf375f98cc2d0ee65e24ae3
54	12592	1798971244.085249	7db9fbb6-a078-4aa9-ab80-0872422b1f17	\N	01a2db0abe3576ae8abc5bbbbac73cb1
55	12592	1798971244.078545	a2dfdd54-2821-4d73-a3e6-a2b1bba1dd7e	\N	01a2db0abe2e700592de1fdae2be6d05
56	12611	1798971245.1104517	ec0d8752-6f69-4358-9b75-9b3eaf041aea	\N	01a2db0ac23671ca98c4285f8ec764a6
57	12612	1798971245.135983	6b6a5927-28d7-4384-b038-bd3c754047c4	\N	01a2db0ac24f71ea9b6a60228481c3f5
58	12621	1798971245.4790833	a8ed2fd1-ee85-4977-8730-99305806f4f1	queued	\N
59	12622	1798971245.555751	a8ed2fd1-ee85-4977-8730-99305806f4f1	\N	01a2db0ac3f37604ac875841bb7c009e
60	12657	1798971247.316805	a8ed2fd1-ee85-4977-8730-99305806f4f1	\N	01a2db0acad4703db3315415176c2321
61	12657	1798971247.3074145	f9fd74c4-5d66-4258-b029-e377f0a96603	queued	\N
62	12661	1798971247.5229013	f9fd74c4-5d66-4258-b029-e377f0a96603	\N	01a2db0acba273b08e919d94c5167dc3
63	12685	1798971248.880405	f9fd74c4-5d66-4258-b029-e377f0a96603	\N	01a2db0ad0f07071a8a0548a557d984e
64	12688	1798971249.7786148	1000d5a9-22e4-4e81-a5f6-08d11e198175	queued	\N
65	12693	1798971250.0808887	1000d5a9-22e4-4e81-a5f6-08d11e198175	\N	01a2db0ad5a0753b8d5a6a15ed758e6c
66	12749	1798971251.4288707	1000d5a9-22e4-4e81-a5f6-08d11e198175	\N	01a2db0adae472c0ba6686e2193f4cf1
67	12767	1798971251.899875	76abd987-cbdb-47ce-a373-7040de5396d8	\N	01a2db0adcbb7406a38465c8d166c4a5
68	12824	1798971257.3287544	b1ec45e4-c26e-4989-98f3-9db213eb5f79	queued	\N
69	12825	1798971257.3884568	b1ec45e4-c26e-4989-98f3-9db213eb5f79	\N	01a2db0af22c74b7975dbe7d91e82ccb
70	12826	1798971257.4258683	b1ec45e4-c26e-4989-98f3-9db213eb5f79	\N	01a2db0af25177c6ad03827dacf0966d
71	12829	1798971257.7225132	87b45264-39a6-4ac8-9779-2c6f332a8233	queued	\N
72	12830	1798971257.7721467	87b45264-39a6-4ac8-9779-2c6f332a8233	\N	01a2db0af3ac701f9e6e581c923c0d87
73	12831	1798971257.802293	87b45264-39a6-4ac8-9779-2c6f332a8233	\N	01a2db0af3ca70f897ed333e007e1c52
74	12833	1798971258.0785737	623bcf0e-72c7-45e7-8531-7ab1d45dee4a	queued	\N
75	12834	1798971258.1149101	623bcf0e-72c7-45e7-8531-7ab1d45dee4a	\N	01a2db0af50275b39a34cc8f49896575
76	12835	1798971258.2036757	754daa7e-412c-45a0-aabe-7829fab5fe56	queued	\N
77	12835	1798971258.2036757	754daa7e-412c-45a0-aabe-7829fab5fe56	\N	01a2db0af55c7319b7855168021c086d
78	12836	1798971258.2586741	435705af-1c6e-4d74-8f8f-4d578a375d7c	queued	\N
79	12837	1798971258.3128119	43c8f820-0b4f-4ee3-87cb-d7208c00de17	queued	\N
80	12838	1798971258.355602	d726b1be-3b89-4c5f-a203-e9b0699c29b2	queued	\N
81	12839	1798971258.4211967	61c9ab9f-333a-4bc2-a165-bfa97a5de481	queued	\N
82	12839	1798971258.4211967	61c9ab9f-333a-4bc2-a165-bfa97a5de481	\N	01a2db0af635715ca6ba1ab385848175
83	12842	1798971258.9252071	3ae32b6f-222f-4ee3-affa-a40a7ad54b16	queued	\N
84	12843	1798971259.184922	5011d709-be28-4162-8639-5087c32b7fb9	queued	\N
85	12844	1798971259.306993	6ec2084a-dc24-49b3-bd80-ce46acb2eee7	queued	\N
86	12844	1798971259.306993	aafd6580-2627-4496-ad35-2e64c9c5fdea	queued	\N
\.


--
-- Data for Name: leasehold_keys; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_keys (key, payload_hash, task_id, created_at) FROM stdin;
gone:1	1d36b34a046fa389714a23006eb24618998ee91d857642d995a1d771445919ec	c73d469d-9cca-42d1-ae24-92f466f1798b	1798971237.1945944
nightly:1	522bc436ddaf7d56839b145a7355c5ac8d4b2dbaf69b73211d3579d20b016153	07031156-da49-4c48-bbf8-27b3de3c13da	1798971239.650981
\.


--
-- Data for Name: leasehold_limits; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_limits (name, slots, closed_until, reason, probe_at, probe_id, openings) FROM stdin;
account	1	\N	\N	\N	\N	\N
claude	\N	\N	\N	\N	\N	\N
merge:main:fbcf2158	1	\N	\N	\N	\N	\N
merge:main:fd7139ff	1	\N	\N	\N	\N	\N
batch:pending:c728ad2b	1	\N	\N	\N	\N	\N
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
store_id	1173c9c29db94191b63fa45dcef9b7bb
created_at	1798971236
\.


--
-- Data for Name: leasehold_migrations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_migrations (version, run_on) FROM stdin;
20261217000001	2027-01-03 10:13:55.951047
20261217000002	2027-01-03 10:13:55.951047
20261217000003	2027-01-03 10:13:55.951047
20261223000004	2027-01-03 10:13:55.951047
20261223000005	2027-01-03 10:13:55.951047
20261224000006	2027-01-03 10:13:55.951047
20261225000007	2027-01-03 10:13:55.951047
20261225000008	2027-01-03 10:13:55.951047
20261225000009	2027-01-03 10:13:55.951047
20261226000010	2027-01-03 10:13:55.951047
20261226000011	2027-01-03 10:13:55.951047
20261226000012	2027-01-03 10:13:55.951047
20261226000013	2027-01-03 10:13:55.951047
20261226000014	2027-01-03 10:13:55.951047
20261226000015	2027-01-03 10:13:55.951047
20261226000016	2027-01-03 10:13:55.951047
20261226000017	2027-01-03 10:13:55.951047
20261227000018	2027-01-03 10:13:55.951047
20261230000019	2027-01-03 10:13:55.951047
20261230000020	2027-01-03 10:13:55.951047
20261231000021	2027-01-03 10:13:55.951047
20261231000022	2027-01-03 10:13:55.951047
20270101000023	2027-01-03 10:13:55.951047
20270102000024	2027-01-03 10:13:55.951047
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
07031156-da49-4c48-bbf8-27b3de3c13da	1	host-a	\\x68656c6c6f0a	\\x	\N	\N
581883f8-c974-4a7a-ac59-e888a6e0f1fb	1	host-a	\\x7b2274797065223a2273797374656d222c2273756274797065223a22696e6974222c22637764223a222f70726f6a656374222c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c226d63705f73657276657273223a5b5d2c226d6f64656c223a22636c617564652d6f7075732d352d36222c227065726d697373696f6e4d6f6465223a226163636570744564697473222c226170694b6579536f75726365223a22414e5448524f5049435f4150495f4b4559222c22636c617564655f636f64655f76657273696f6e223a22322e312e333538227d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f363634393232643236333730222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a22746f6f6c5f757365222c226964223a22746f6f6c755f363634393232643236333730222c226e616d65223a225772697465222c22696e707574223a7b2266696c655f70617468223a22612e747874222c22636f6e74656e74223a2268656c6c6f5c6e227d7d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2266666439356565642d643032312d346337642d396439342d313539653533303530386630222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3234355a227d0a7b2274797065223a2275736572222c226d657373616765223a7b22726f6c65223a2275736572222c22636f6e74656e74223a5b7b22746f6f6c5f7573655f6964223a22746f6f6c755f363634393232643236333730222c2274797065223a22746f6f6c5f726573756c74222c22636f6e74656e74223a2246696c652063726561746564207375636365737366756c6c792061743a20612e747874202866696c652073746174652069732063757272656e7420696e20796f757220636f6e7465787420e28094206e6f206e65656420746f2052656164206974206261636b29227d5d7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2238363139356534362d633332392d346136662d626536312d353734383261316136333233222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3239375a222c22746f6f6c5f7573655f726573756c74223a7b2274797065223a22637265617465222c2266696c6550617468223a22612e747874222c22636f6e74656e74223a2268656c6c6f5c6e222c22737472756374757265645061746368223a5b5d2c226f726967696e616c46696c65223a6e756c6c2c22757365724d6f646966696564223a66616c73657d2c22746f6f6c5f726573756c745f6d657461223a5b7b226964223a22746f6f6c755f363634393232643236333730222c2277726974655f6b696e64223a22637265617465222c227065726d697373696f6e5f6465636973696f6e223a7b226465636973696f6e223a22616363657074222c22736f75726365223a22636f6e666967222c22726561736f6e5f74797065223a226d6f6465227d7d5d7d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f386535373833376566376163222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a22746f6f6c5f757365222c226964223a22746f6f6c755f386535373833376566376163222c226e616d65223a2242617368222c22696e707574223a7b22636f6d6d616e64223a22707974686f6e33202d63205c226f70656e285c5c5c22622e7478745c5c5c222c5c5c5c22775c5c5c22295c22227d7d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2232343234306362622d303439662d343131622d396639322d386533376234323065333032222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3333355a227d0a7b2274797065223a2275736572222c226d657373616765223a7b22726f6c65223a2275736572222c22636f6e74656e74223a5b7b22746f6f6c5f7573655f6964223a22746f6f6c755f386535373833376566376163222c2274797065223a22746f6f6c5f726573756c74222c22636f6e74656e74223a22284261736820636f6d706c657465642077697468206e6f206f757470757429222c2269735f6572726f72223a66616c73657d5d7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2265373230313039372d366637362d346164332d393437632d303130363062366538363766222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3534305a222c22746f6f6c5f7573655f726573756c74223a7b227374646f7574223a22222c22737464657272223a22222c22696e746572727570746564223a66616c73652c226973496d616765223a66616c73652c226e6f4f75747075744578706563746564223a66616c73657d2c22746f6f6c5f726573756c745f6d657461223a5b7b226964223a22746f6f6c755f386535373833376566376163222c227065726d697373696f6e5f6465636973696f6e223a7b226465636973696f6e223a22616363657074222c22736f75726365223a22636f6e666967222c22726561736f6e5f74797065223a2272756c65227d7d5d7d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f313632356434626334643030222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a2274657874222c2274657874223a2254686520776f726b20697320646f6e652e5c6e5c6e2d2066697273742066696e64696e675c6e2d207365636f6e642066696e64696e67227d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2263623961356330392d306237642d343362392d613736332d313964643930376436643238222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3537355a227d0a7b226475726174696f6e5f6170695f6d73223a37322c2273746f705f726561736f6e223a22656e645f7475726e222c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c22746f74616c5f636f73745f757364223a302e3031383030303030303030303030303030322c227573616765223a7b22696e7075745f746f6b656e73223a333030302c2263616368655f6372656174696f6e5f696e7075745f746f6b656e73223a302c2263616368655f726561645f696e7075745f746f6b656e73223a302c226f75747075745f746f6b656e73223a3330302c226f75747075745f746f6b656e735f64657461696c73223a7b227468696e6b696e675f746f6b656e73223a307d2c227365727665725f746f6f6c5f757365223a7b227765625f7365617263685f7265717565737473223a302c227765625f66657463685f7265717565737473223a307d2c22736572766963655f74696572223a227374616e64617264222c2263616368655f6372656174696f6e223a7b22657068656d6572616c5f31685f696e7075745f746f6b656e73223a302c22657068656d6572616c5f356d5f696e7075745f746f6b656e73223a307d2c22696e666572656e63655f67656f223a22222c22697465726174696f6e73223a5b5d2c227370656564223a227374616e64617264222c2266616c6c6261636b5f637265646974223a6e756c6c7d2c226d6f64656c5573616765223a7b22636c617564652d6f7075732d352d36223a7b22696e707574546f6b656e73223a333030302c226f7574707574546f6b656e73223a3330302c22636163686552656164496e707574546f6b656e73223a302c2263616368654372656174696f6e496e707574546f6b656e73223a302c227765625365617263685265717565737473223a302c22636f7374555344223a302e3031383030303030303030303030303030322c22636f6e7465787457696e646f77223a313030303030302c226d61784f7574707574546f6b656e73223a3132383030302c227468696e6b696e67546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c356d496e707574546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c3168496e707574546f6b656e73223a302c2263616e6f6e6963616c4d6f64656c223a22636c617564652d6f7075732d352d36222c2270726f7669646572223a2266697273745061727479222c22636f73744261736973223a226c697374227d7d2c227065726d697373696f6e5f64656e69616c73223a5b5d2c227465726d696e616c5f726561736f6e223a22636f6d706c65746564222c22666173745f6d6f64655f7374617465223a226f6666222c22666173745f6d6f64655f64697361626c65645f726561736f6e223a2273646b5f6f70745f696e5f7265717569726564222c227375626167656e745f7374617473223a7b22737061776e6564223a302c22726571756573746564223a7b226261636b67726f756e64223a302c22666f726567726f756e64223a302c22756e736574223a307d2c22737461727465645f696e5f6261636b67726f756e64223a302c226d61785f6465707468223a302c22737061776e65645f62795f7375626167656e7473223a302c22636f6d706c65746564223a302c226661696c6564223a302c226b696c6c6564223a7b22706172656e74223a302c2275736572223a302c2273797374656d223a307d2c2272656675736564223a7b2264657074685f6c696d6974223a302c22636f6e63757272656e63795f6c696d6974223a302c22627564676574223a307d2c2262795f74797065223a7b7d7d2c227361666574795f73746f7073223a302c2269735f6572726f72223a66616c73652c226e756d5f7475726e73223a332c2273756274797065223a2273756363657373222c226170695f6572726f725f737461747573223a6e756c6c2c22726573756c74223a2254686520776f726b20697320646f6e652e5c6e5c6e2d2066697273742066696e64696e675c6e2d207365636f6e642066696e64696e67222c22747466745f6d73223a3138362c2274797065223a22726573756c74222c226475726174696f6e5f6d73223a3532352c2275756964223a2265333835363337312d326163622d346261332d386536612d656331643033373335613831222c22747466745f73747265616d5f6d73223a3138352c2274696d655f746f5f726571756573745f6d73223a3137342c2266697273745f636f6e74656e745f6672616d655f6d73223a3138352c227175657565645f7475726e5f636f756e74223a302c22726573756c745f696e646578223a302c226d6f64656c5f75736167655f73696e63655f6c6173745f726573756c74223a7b22636c617564652d6f7075732d352d36223a7b22696e707574546f6b656e73223a333030302c226f7574707574546f6b656e73223a3330302c22636163686552656164496e707574546f6b656e73223a302c2263616368654372656174696f6e496e707574546f6b656e73223a302c227765625365617263685265717565737473223a302c22636f7374555344223a302e3031383030303030303030303030303030322c22636f6e7465787457696e646f77223a313030303030302c226d61784f7574707574546f6b656e73223a3132383030302c227468696e6b696e67546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c356d496e707574546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c3168496e707574546f6b656e73223a302c2263616e6f6e6963616c4d6f64656c223a22636c617564652d6f7075732d352d36222c2270726f7669646572223a2266697273745061727479222c22636f73744261736973223a226c697374227d7d2c227772697474656e5f6174223a22323032362d31322d32355430303a30353a31332e3539315a227d0a	\\x	\N	\N
7db9fbb6-a078-4aa9-ab80-0872422b1f17	1	host-a	\\x61636320302e310a	\\x	\N	\N
a2dfdd54-2821-4d73-a3e6-a2b1bba1dd7e	1	host-a	\\x61636320302e320a	\\x	\N	\N
f9fd74c4-5d66-4258-b029-e377f0a96603	1	host-a	\\x	\\x6c65617365686f6c643a206d65726765207469746c6520696e746f206c65617365686f6c642d6d65726765642f6d61696e0a6c65617365686f6c643a2072756e6e696e672074686520636865636b20227472756522206f66207469746c650a6c65617365686f6c643a206d657267656420696e746f206c65617365686f6c642d6d65726765642f6d61696e3b20636865636b207061737365640a	\N	\N
\.


--
-- Data for Name: leasehold_pauses; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_pauses (scope, value, since, source, actor, reason) FROM stdin;
kind	agent	1798971238.740114	operator	user-a@host-a	\N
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
5011d709-be28-4162-8639-5087c32b7fb9	581883f8-c974-4a7a-ac59-e888a6e0f1fb
\.


--
-- Data for Name: leasehold_results; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_results (task_id, next_id, merge_limit, merged_tip, discarded_at) FROM stdin;
f9fd74c4-5d66-4258-b029-e377f0a96603	\N	merge:main:fbcf2158	\N	\N
a8ed2fd1-ee85-4977-8730-99305806f4f1	f9fd74c4-5d66-4258-b029-e377f0a96603	\N	42398cdcf7901ae4492cbd0fb56affffda6fe0f3	\N
6b6a5927-28d7-4384-b038-bd3c754047c4	\N	\N	\N	1798971258.7086797
3ae32b6f-222f-4ee3-affa-a40a7ad54b16	\N	merge:main:fd7139ff	\N	\N
ec0d8752-6f69-4358-9b75-9b3eaf041aea	3ae32b6f-222f-4ee3-affa-a40a7ad54b16	\N	\N	\N
\.


--
-- Data for Name: leasehold_schedules; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_schedules (name, cron, zone, catch_up, jitter, overlap, task, variables, stdin, created_at, next_at, paused_at, fired_at, last_task_id, note) FROM stdin;
nightly	0 2 * * *	UTC	3600	0	skip	{"spec": {"action_kind": "command", "args": {"action_command": "true"}, "execution_target": "host", "required_capabilities": ["leasehold"], "concurrency_key": null, "library_ref": null, "library_content_hash": null}, "settings": {"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}}, "name": "nightly", "priority": 0, "submitter": "user-a@host-a"}	\N	\N	1798971239.0807962	1799028000	1798971239.5032825	\N	\N	\N
\.


--
-- Data for Name: leasehold_steps; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_steps (task_id, step, name, kind, attempt, begun_at, ended_at, exit_code, problem) FROM stdin;
54a8a89a-85a1-463f-9a5b-a16a71e0ab6d	1001	\N	check	1	1798971241.0770285	1798971241.0770285	1	the check "false" ended with exit code 1
2499078d-dc74-4991-9a01-9f7882b68b62	1	\N	command	1	1798971242.1322956	1798971242.212374	0	\N
2499078d-dc74-4991-9a01-9f7882b68b62	2	\N	command	1	1798971242.2124317	1798971242.3279545	1	\N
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
754daa7e-412c-45a0-aabe-7829fab5fe56	1798971258.5165036	operator	user-a@host-a	\N
\.


--
-- Data for Name: leasehold_task_results; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_task_results (task_id, fields) FROM stdin;
7db9fbb6-a078-4aa9-ab80-0872422b1f17	{"acc": 0.1}
a2dfdd54-2821-4d73-a3e6-a2b1bba1dd7e	{"acc": 0.2}
\.


--
-- Data for Name: leasehold_tasks; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_tasks (task_id, settings, variables, stdin, cancel_requested_at, cancel_source, cancel_actor, lease_expiries, failures, wake_at, expires_at, name, named_at, home, home_until, not_before, not_after, submitter) FROM stdin;
07031156-da49-4c48-bbf8-27b3de3c13da	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
a8278098-ad10-4ad4-b933-7b167e3f8ec5	{}	\N	\N	\N	\N	\N	0	0	\N	\N	build	1798971239.7687871	\N	\N	\N	\N	user-a@host-a
4863f0fa-22c5-4cda-b39b-ccb18f4a4896	{"notify": {"to": "command:tell", "attempts": 12}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
704e6089-4f81-432d-b102-a45c1338001d	{"env": {"COLOUR": "***704e6089-4f81-432d-b102-a45c1338001d:9e66c63b"}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
b71c4029-99e8-4fff-a446-84b589f7e485	{"notify": {"to": "command:false", "attempts": 1}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
77c4fd97-3d3c-4f6e-a88e-797908ba4535	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
e59f8221-2f94-4864-af7d-3f56c72bb079	{"timeout": 0.1}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
54a8a89a-85a1-463f-9a5b-a16a71e0ab6d	{"contract": {"check": {"argv": ["false"], "timeout": 60.0}}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
6ec2084a-dc24-49b3-bd80-ce46acb2eee7	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "c728ad2b-4a83-4b7e-972c-b1deb006b57c", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	pending.1	1798971259.306993	\N	\N	\N	\N	user-a@host-a
76abd987-cbdb-47ce-a373-7040de5396d8	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
2499078d-dc74-4991-9a01-9f7882b68b62	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
87b45264-39a6-4ac8-9779-2c6f332a8233	{"retry": {"max_failures": 2, "base": 25920000.0, "cap": 25920000.0}}	\N	\N	\N	\N	\N	0	1	1799021135.5402143	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
3396f687-6a6e-4ee6-be69-55a1ffa99b19	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	1798971241.8670678	user-a@host-a
581883f8-c974-4a7a-ac59-e888a6e0f1fb	{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit"}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
f9f87040-6134-485f-aac8-19242943c93f	{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0}}	\N	\N	\N	\N	\N	0	3	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
ec0d8752-6f69-4358-9b75-9b3eaf041aea	{"cwd": "/fixture/shop", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "6cc33fe24c60cdf3ede23adcfef0e078be3f7ddc", "name": "main", "has_uncommitted": false}}}	\N	\N	\N	\N	\N	0	0	\N	\N	typo	1798971242.7485456	\N	\N	\N	\N	user-a@host-a
7db9fbb6-a078-4aa9-ab80-0872422b1f17	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "c04b119a-1afb-4427-b3af-c8883936ddca", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	sweep.1	1798971243.5636666	\N	\N	\N	\N	user-a@host-a
a2dfdd54-2821-4d73-a3e6-a2b1bba1dd7e	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "c04b119a-1afb-4427-b3af-c8883936ddca", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	sweep.2	1798971243.5636666	\N	\N	\N	\N	user-a@host-a
6b6a5927-28d7-4384-b038-bd3c754047c4	{"cwd": "/fixture/shop", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "6cc33fe24c60cdf3ede23adcfef0e078be3f7ddc", "name": "main", "has_uncommitted": false}}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	boot-a:fe00:10010639	1798974844.4211478	\N	\N	user-a@host-a
a8ed2fd1-ee85-4977-8730-99305806f4f1	{"cwd": "/fixture/site", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "8799b7a72d080be77d53daf74f4d9d82b293fd76", "name": "main", "has_uncommitted": false}}, "merge": true, "merge_repository": 10011631, "source": {"author": ["t", "t@example.com"], "branch": "main", "checkout": "/fixture/site", "continuation": null, "identity": {"configured_at": "1798971244.703106324", "inode": 10011631}, "setup": null, "subdirectory": "", "url": "/fixture/site.git"}}	\N	\N	\N	\N	\N	0	0	\N	\N	title	1798971245.4790833	\N	\N	\N	\N	user-a@host-a
f9fd74c4-5d66-4258-b029-e377f0a96603	{"cwd": "/fixture/site", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "8799b7a72d080be77d53daf74f4d9d82b293fd76", "name": "main", "has_uncommitted": false}}, "merge": true}	\N	\N	\N	\N	\N	0	0	\N	\N	merge:title	1798971247.3074145	\N	\N	\N	\N	user-a@host-a
1000d5a9-22e4-4e81-a5f6-08d11e198175	{"cwd": "/fixture/site", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "8799b7a72d080be77d53daf74f4d9d82b293fd76", "name": "main", "has_uncommitted": false}}, "source": {"author": ["t", "t@example.com"], "branch": "main", "checkout": "/fixture/site", "continuation": null, "identity": {"configured_at": "1798971244.703106324", "inode": 10011631}, "setup": null, "subdirectory": "", "url": "/fixture/site.git"}}	\N	\N	\N	\N	\N	0	0	\N	\N	page	1798971249.7786148	\N	\N	\N	\N	user-a@host-a
b1ec45e4-c26e-4989-98f3-9db213eb5f79	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
623bcf0e-72c7-45e7-8531-7ab1d45dee4a	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
754daa7e-412c-45a0-aabe-7829fab5fe56	{}	\N	\N	\N	\N	\N	0	0	2662884858.1768637	\N	\N	\N	\N	\N	2662884858.1768637	\N	user-a@host-a
435705af-1c6e-4d74-8f8f-4d578a375d7c	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
43c8f820-0b4f-4ee3-87cb-d7208c00de17	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
d726b1be-3b89-4c5f-a203-e9b0699c29b2	{"env": {"COLOUR": "***d726b1be-3b89-4c5f-a203-e9b0699c29b2:9927739e"}, "timeout": 3600.0}	{"COLOUR": "blue"}	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
61c9ab9f-333a-4bc2-a165-bfa97a5de481	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
3ae32b6f-222f-4ee3-affa-a40a7ad54b16	{"cwd": "/fixture/shop", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "6cc33fe24c60cdf3ede23adcfef0e078be3f7ddc", "name": "main", "has_uncommitted": false}}, "merge": true}	\N	\N	\N	\N	\N	0	0	\N	\N	merge:typo	1798971258.9252071	\N	\N	\N	\N	user-a@host-a
5011d709-be28-4162-8639-5087c32b7fb9	{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit", "reply_to": "581883f8-c974-4a7a-ac59-e888a6e0f1fb"}}	\N	\N	\N	\N	\N	0	0	\N	\N	again	1798971259.184922	\N	\N	\N	\N	user-a@host-a
aafd6580-2627-4496-ad35-2e64c9c5fdea	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "c728ad2b-4a83-4b7e-972c-b1deb006b57c", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	pending.2	1798971259.306993	\N	\N	\N	\N	user-a@host-a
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
a7682e5a:cb029ee4	["claude", "command", "workflow"]	["claude", "false", "sh", "sleep", "tell", "true"]	10	boot-a:fe00:10010639	\N	\N	4	\N	host-a	0.9.0	\N	\N	["/fixture/site.git"]	[]
\.


--
-- Data for Name: leasehold_worktrees; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_worktrees (task_id, attempt, tree_id, host_id, host, repository, path, base, base_name, branch, head, is_committed, files, insertions, deletions, state, kept_reason, kept_bytes, updated_at, diff, remote, imported_head, imported_branch, imported_host, imported_to, diff_base) FROM stdin;
ec0d8752-6f69-4358-9b75-9b3eaf041aea	1	ec0d8752-6f69-4358-9b75-9b3eaf041aea	a7682e5a	host-a	/fixture/shop	/fixture/state/worktrees/ec0d8752-f1d2a013	6cc33fe24c60cdf3ede23adcfef0e078be3f7ddc	main	leasehold/typo	afa2ab0642e53e5aa5e0c22ad08cf546a85a7c6f	1	1	1	1	removed	\N	\N	1798971245.0062072	{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "README", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/README b/README\\nindex 16984df..41d25f5 100644\\n--- a/README\\n+++ b/README\\n@@ -1 +1 @@\\n-teh\\n+the\\n", "is_truncated": false}	\N	\N	\N	\N	\N	\N
6b6a5927-28d7-4384-b038-bd3c754047c4	1	6b6a5927-28d7-4384-b038-bd3c754047c4	a7682e5a	host-a	/fixture/shop	/fixture/state/worktrees/6b6a5927-86576f60	6cc33fe24c60cdf3ede23adcfef0e078be3f7ddc	main	leasehold/6b6a5927	04c1d12b258ab8ca5c8b9648949e34300609cab3	1	1	0	0	removed	\N	\N	1798971245.437554	{"stat": {"files": 1, "insertions": 0, "deletions": 0}, "files": [{"path": "broken", "old_path": null, "insertions": 0, "deletions": 0}], "patch": "diff --git a/broken b/broken\\nnew file mode 100644\\nindex 0000000..e69de29\\n", "is_truncated": false}	\N	\N	\N	\N	\N	\N
a8ed2fd1-ee85-4977-8730-99305806f4f1	1	a8ed2fd1-ee85-4977-8730-99305806f4f1	a7682e5a	host-a	/fixture/site	/fixture/state/worktrees/a8ed2fd1-8a5812a4	8799b7a72d080be77d53daf74f4d9d82b293fd76	main	leasehold/title	0683d8bcd560827a121cc45ff86882da25094727	1	1	1	1	removed	\N	\N	1798971247.2338922	{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "index", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/index b/index\\nindex 5e72f75..2fd89ce 100644\\n--- a/index\\n+++ b/index\\n@@ -1 +1 @@\\n-home\\n+Home\\n", "is_truncated": false}	\N	\N	\N	\N	\N	\N
1000d5a9-22e4-4e81-a5f6-08d11e198175	1	1000d5a9-22e4-4e81-a5f6-08d11e198175	a7682e5a	host-a	/fixture/site	/fixture/state/worktrees/1000d5a9-add219fd	8799b7a72d080be77d53daf74f4d9d82b293fd76	main	leasehold/page	72b3dd4f9a575645dc040af6924a90ce1cd7c8a5	1	1	1	0	removed	\N	\N	1798971251.3522718	{"stat": {"files": 1, "insertions": 1, "deletions": 0}, "files": [{"path": "page", "old_path": null, "insertions": 1, "deletions": 0}], "patch": "diff --git a/page b/page\\nnew file mode 100644\\nindex 0000000..0a38dda\\n--- /dev/null\\n+++ b/page\\n@@ -0,0 +1 @@\\n+unpushed\\n", "is_truncated": false}	/fixture/site.git	\N	\N	\N	\N	\N
\.


--
-- Data for Name: schedule_runs; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.schedule_runs (id, schedule_id, invocation_id, trigger_context, action_kind, action_args, status, exit_code, chain_parent_id, chain_depth, fired_at, ended_at, error_detail, created_at, updated_at, status_reason_code, status_reason_summary, status_evidence_refs, queued_at, leased_by, lease_expires_at, concurrency_key, lease_attempts, required_capabilities, execution_target, library_ref, library_content_hash) FROM stdin;
07031156-da49-4c48-bbf8-27b3de3c13da	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo hello"]}	completed	0	\N	0	1798971239.650981	1798971239.914856	\N	1798971239.650981	1798971239.914856	run.completed.ok	task execution completed	[]	11798971239.650982	a7682e5a:cb029ee4	1798971249.804279	\N	1	["leasehold"]	host	\N	\N
a8278098-ad10-4ad4-b933-7b167e3f8ec5	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1798971239.7687871	1798971240.0587494	\N	1798971239.7687871	1798971240.0587494	run.completed.ok	task execution completed	[]	11798971239.768787	a7682e5a:cb029ee4	1798971249.973955	\N	1	["limit:account"]	host	\N	\N
704e6089-4f81-432d-b102-a45c1338001d	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1798971239.9156592	1798971240.1835966	\N	1798971239.9156592	1798971240.1835966	run.completed.ok	task execution completed	[]	11798971239.915659	a7682e5a:cb029ee4	1798971250.10024	\N	1	["leasehold"]	host	\N	\N
4863f0fa-22c5-4cda-b39b-ccb18f4a4896	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "exit 7"]}	failed	7	\N	0	1798971240.048372	1798971240.4647613	exit code 7	1798971240.048372	1798971240.4647613	run.failed.exit_nonzero	exit code 7	[]	11798971240.048372	a7682e5a:cb029ee4	1798971250.272751	\N	1	["leasehold"]	host	\N	\N
b71c4029-99e8-4fff-a446-84b589f7e485	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1798971240.2974527	1798971240.4789145	\N	1798971240.2974527	1798971240.4789145	run.completed.ok	task execution completed	[]	11798971240.297453	a7682e5a:cb029ee4	1798971250.443646	\N	1	["leasehold"]	host	\N	\N
77c4fd97-3d3c-4f6e-a88e-797908ba4535	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}	failed	-9	\N	0	1798971240.394687	1798971240.7310843	exit code -9	1798971240.394687	1798971240.7310843	run.failed.exit_nonzero	exit code -9	[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]	11798971240.394688	a7682e5a:cb029ee4	1798971250.677234	\N	1	["leasehold"]	host	\N	\N
e59f8221-2f94-4864-af7d-3f56c72bb079	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "sleep 60"]}	timed_out	\N	\N	0	1798971240.638188	1798971241.2072268	\N	1798971240.638188	1798971241.2072268	run.timed_out.deadline	the task took longer than its 0.1 s	[]	11798971240.638187	a7682e5a:cb029ee4	1798971250.974608	\N	1	["leasehold"]	host	\N	\N
54a8a89a-85a1-463f-9a5b-a16a71e0ab6d	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	failed	0	\N	0	1798971240.7709553	1798971241.2714396	exit code 0, but the contract is not met: the check "false" ended with exit code 1\nexit code 1	1798971240.7709553	1798971241.2714396	run.failed.contract_unmet	exit code 0, but the contract is not met: the check "false" ended with exit code 1	[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\\"false\\"", "timeout": 60.0, "end": {"failed": 1}}}}}]	11798971240.770956	a7682e5a:cb029ee4	1798971250.975211	\N	1	["leasehold"]	host	\N	\N
3396f687-6a6e-4ee6-be69-55a1ffa99b19	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	skipped	\N	\N	0	1798971240.9828856	1798971241.920257	\N	1798971240.9828856	1798971241.920257	run.skipped.expired	expired before it started	[]	11798971240.982885	\N	\N	\N	0	["leasehold", "nobody"]	host	\N	\N
f9f87040-6134-485f-aac8-19242943c93f	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "false"]}	failed	1	\N	0	1798971240.4571178	1798971242.160717	exit code 1	1798971240.4571178	1798971242.160717	run.failed.exit_nonzero	exit code 1	[]	11798971240.457117	a7682e5a:cb029ee4	1798971252.037189	\N	3	["leasehold"]	host	\N	\N
2499078d-dc74-4991-9a01-9f7882b68b62	\N	\N	{}	workflow	{"steps": [{"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "true"]}}, {"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "false"]}}]}	failed	1	\N	0	1798971241.4741185	1798971242.4119878	step 2: exit code 1	1798971241.4741185	1798971242.4119878	run.failed.exit_nonzero	step 2: exit code 1	[]	11798971241.47412	a7682e5a:cb029ee4	1798971252.037869	\N	1	["leasehold"]	host	\N	\N
581883f8-c974-4a7a-ac59-e888a6e0f1fb	\N	\N	{}	claude	{"prompt": "hello"}	completed	0	\N	0	1798971242.0224404	1798971242.6075633	\N	1798971242.0224404	1798971242.6075633	run.completed.ok	task execution completed	[]	11798971242.02244	a7682e5a:cb029ee4	1798971252.296428	\N	1	["limit:claude", "leasehold:agents"]	host	\N	\N
7db9fbb6-a078-4aa9-ab80-0872422b1f17	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}	completed	0	\N	0	1798971243.5636666	1798971244.085249	\N	1798971243.5636666	1798971244.085249	run.completed.ok	task execution completed	[]	11798971243.563667	a7682e5a:cb029ee4	1798971253.991822	\N	1	["leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
ec0d8752-6f69-4358-9b75-9b3eaf041aea	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo the >README"]}	completed	0	\N	0	1798971242.7485456	1798971245.1104517	\N	1798971242.7485456	1798971245.1104517	run.completed.ok	task execution completed	[]	11798971242.748547	a7682e5a:cb029ee4	1798971253.99143	\N	1	["leasehold", "leasehold:worktrees"]	local_worktree	\N	\N
6b6a5927-28d7-4384-b038-bd3c754047c4	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "touch broken; false"]}	failed	1	\N	0	1798971243.1907096	1798971244.250985	exit code 1	1798971243.1907096	1798971245.135983	run.failed.exit_nonzero	exit code 1	[]	11798971243.19071	a7682e5a:cb029ee4	1798971253.991757	\N	1	["leasehold", "leasehold:worktrees"]	local_worktree	\N	\N
76abd987-cbdb-47ce-a373-7040de5396d8	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	cancelled	\N	\N	0	1798971241.232536	1798971251.899875	\N	1798971241.232536	1798971251.899875	run.cancelled.orchestrator	task application cancelled before lease	[]	11798971241.232536	\N	\N	\N	0	["leasehold", "nobody"]	host	\N	\N
a2dfdd54-2821-4d73-a3e6-a2b1bba1dd7e	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}	completed	0	\N	0	1798971243.5636666	1798971244.078545	\N	1798971243.5636666	1798971244.078545	run.completed.ok	task execution completed	[]	11798971243.563667	a7682e5a:cb029ee4	1798971253.991876	\N	1	["leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
a8ed2fd1-ee85-4977-8730-99305806f4f1	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo Home >index"]}	completed	0	\N	0	1798971245.4790833	1798971247.316805	\N	1798971245.4790833	1798971247.316805	run.completed.ok	task execution completed	[]	11798971245.479084	a7682e5a:cb029ee4	1798971255.561091	\N	1	["leasehold", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:source", "leasehold:worktrees"]	local_worktree	\N	\N
f9fd74c4-5d66-4258-b029-e377f0a96603	\N	\N	{}	leasehold:merge	{"task": "a8ed2fd1-ee85-4977-8730-99305806f4f1", "name": "title", "base_branch": "main", "limit": "merge:main:fbcf2158", "is_revert": false, "is_restored": false, "accepted": null, "repairs": 0, "obstacle": ""}	completed	0	\N	0	1798971247.3074145	1798971248.880405	\N	1798971247.3074145	1798971248.880405	run.completed.ok	merged into leasehold-merged/main; check passed	[]	11798971245.479084	a7682e5a:cb029ee4	1798971257.527756	\N	1	["limit:merge:main:fbcf2158", "leasehold", "leasehold:option:merge", "leasehold:worktrees", "leasehold:host:a7682e5a"]	local_worktree	\N	\N
1000d5a9-22e4-4e81-a5f6-08d11e198175	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "cp draft page"]}	completed	0	\N	0	1798971249.7786148	1798971251.4288707	\N	1798971249.7786148	1798971251.4288707	run.completed.ok	task execution completed	[]	11798971249.778614	a7682e5a:cb029ee4	1798971260.65312	\N	1	["leasehold", "leasehold:option:source", "leasehold:worktrees"]	local_worktree	\N	\N
b1ec45e4-c26e-4989-98f3-9db213eb5f79	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}	failed	-9	77c4fd97-3d3c-4f6e-a88e-797908ba4535	1	1798971257.3287544	1798971257.4258683	exit code -9	1798971257.3287544	1798971257.4258683	run.failed.exit_nonzero	exit code -9	[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]	11798971257.328754	a7682e5a:cb029ee4	1798971267.389703	\N	1	["leasehold"]	host	\N	\N
87b45264-39a6-4ac8-9779-2c6f332a8233	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "false"]}	retry_wait	\N	\N	0	1798971257.7225132	\N	\N	1798971257.7225132	1798971257.802293	run.retry_wait.backoff	failure 1 of 2 (exit code 1): next attempt in 49877.7 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	11798971257.722513	\N	\N	\N	1	["leasehold"]	host	\N	\N
623bcf0e-72c7-45e7-8531-7ab1d45dee4a	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "[ \\"$FIXTURE_ENDS\\" ] || { echo >started; sleep 60; }"]}	running	\N	\N	0	1798971258.0785737	\N	\N	1798971258.0785737	1798971258.1149101	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	11798971258.078573	a7682e5a:cb029ee4	1798971268.115931	\N	1	["leasehold"]	host	\N	\N
435705af-1c6e-4d74-8f8f-4d578a375d7c	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	queued	\N	\N	0	1798971258.2586741	\N	\N	1798971258.2586741	\N	\N	\N	\N	11798971258.258675	\N	\N	host-a:gpu-exclusive	0	["leasehold", "gpu-exclusive"]	host	\N	\N
43c8f820-0b4f-4ee3-87cb-d7208c00de17	\N	\N	{}	agent	{"action_prompt": "tidy up"}	queued	\N	\N	0	1798971258.3128119	\N	\N	1798971258.3128119	\N	\N	\N	\N	1798971258.3128119	\N	\N	\N	0	[]	host	\N	\N
d726b1be-3b89-4c5f-a203-e9b0699c29b2	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "[ \\"$COLOUR\\" = blue ]"]}	queued	\N	\N	0	1798971258.355602	\N	\N	1798971258.355602	\N	\N	\N	\N	11798971258.355602	\N	\N	\N	0	["leasehold"]	host	\N	\N
61c9ab9f-333a-4bc2-a165-bfa97a5de481	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	waiting_dependency	\N	\N	0	1798971258.4211967	\N	\N	1798971258.4211967	1798971258.4211967	run.waiting_dependency.tasks	waiting for its dependencies	[]	11798971258.421196	\N	\N	\N	0	["leasehold"]	host	\N	\N
754daa7e-412c-45a0-aabe-7829fab5fe56	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	waiting_dependency	\N	\N	0	1798971258.2036757	\N	\N	1798971258.2036757	1798971258.2036757	run.waiting_dependency.not_before	waiting for its start time	[]	11798971258.203676	\N	\N	\N	0	["leasehold", "leasehold:paused"]	host	\N	\N
3ae32b6f-222f-4ee3-affa-a40a7ad54b16	\N	\N	{}	leasehold:merge	{"task": "ec0d8752-6f69-4358-9b75-9b3eaf041aea", "name": "typo", "base_branch": "main", "limit": "merge:main:fd7139ff", "is_revert": false, "is_restored": false, "accepted": "", "repairs": 0, "obstacle": ""}	queued	\N	\N	0	1798971258.9252071	\N	\N	1798971258.9252071	\N	\N	\N	\N	11798971258.925207	\N	\N	\N	0	["limit:merge:main:fd7139ff", "leasehold", "leasehold:option:merge", "leasehold:worktrees", "leasehold:host:a7682e5a"]	local_worktree	\N	\N
5011d709-be28-4162-8639-5087c32b7fb9	\N	\N	{}	claude	{"prompt": "once more"}	queued	\N	\N	0	1798971259.184922	\N	\N	1798971259.184922	\N	\N	\N	\N	11798971259.184921	\N	\N	\N	0	["limit:claude", "leasehold:agents", "leasehold:host:a7682e5a"]	host	\N	\N
6ec2084a-dc24-49b3-bd80-ce46acb2eee7	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}	queued	\N	\N	0	1798971259.306993	\N	\N	1798971259.306993	\N	\N	\N	\N	11798971259.306993	\N	\N	\N	0	["limit:batch:pending:c728ad2b", "leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
aafd6580-2627-4496-ad35-2e64c9c5fdea	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}	queued	\N	\N	0	1798971259.306993	\N	\N	1798971259.306993	\N	\N	\N	\N	11798971259.306993	\N	\N	\N	0	["limit:batch:pending:c728ad2b", "leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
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
created_at	1798971236
\.


--
-- Data for Name: status_transitions; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, reason_summary, evidence_refs, source, actor, created_at, metadata) FROM stdin;
01a2db0aa4e6700590cd60f503e7fa18	schedule_run	c73d469d-9cca-42d1-ae24-92f466f1798b	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971237.6068976	{}
01a2db0aa586750f85282ef928955bb7	schedule_run	c73d469d-9cca-42d1-ae24-92f466f1798b	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798971237.7669322	{}
01a2db0aad6f71fdbce5a0ac68d5cb95	schedule_run	07031156-da49-4c48-bbf8-27b3de3c13da	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971239.7910526	{}
01a2db0aadea7634a657618143410e4a	schedule_run	07031156-da49-4c48-bbf8-27b3de3c13da	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798971239.914856	{}
01a2db0aadf673cf9468cc9f27d1a0ad	schedule_run	a8278098-ad10-4ad4-b933-7b167e3f8ec5	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971239.9261048	{}
01a2db0aae7a728cb5b7e04f98a8d414	schedule_run	a8278098-ad10-4ad4-b933-7b167e3f8ec5	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798971240.0587494	{}
01a2db0aae907439aaf6f39964d39b7b	schedule_run	704e6089-4f81-432d-b102-a45c1338001d	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971240.0803912	{}
01a2db0aaef771348aeeed9f7e5da2d5	schedule_run	704e6089-4f81-432d-b102-a45c1338001d	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798971240.1835966	{}
01a2db0aaf4073cdb336d5c7e34b1fde	schedule_run	4863f0fa-22c5-4cda-b39b-ccb18f4a4896	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971240.2568405	{}
01a2db0aaff272a7901b68898033df10	schedule_run	b71c4029-99e8-4fff-a446-84b589f7e485	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971240.4342048	{}
01a2db0ab0107434afc8e34c4faac7fd	schedule_run	4863f0fa-22c5-4cda-b39b-ccb18f4a4896	running	failed	run.failed.exit_nonzero	exit code 7	[]	system	task_worker	1798971240.4647613	{}
01a2db0ab03e70f099a54e78b24292be	schedule_run	77c4fd97-3d3c-4f6e-a88e-797908ba4535	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971240.5106733	{}
01a2db0ab03e70f099a54e795aadf90b	schedule_run	f9f87040-6134-485f-aac8-19242943c93f	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971240.5107403	{}
01a2db0ab01e709e951b66d20c6a3692	schedule_run	b71c4029-99e8-4fff-a446-84b589f7e485	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798971240.4789145	{}
01a2db0ab0c1733d8654c4f686f7d2e9	dispatch	01a2db0ab0107434afc8e34c4faac7fd	pending	delivering	dispatch.delivering.attempt	attempt 1 of 12 by a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971240.6410017	{}
01a2db0ab0c1733d8654c4f7d5a62b30	dispatch	01a2db0ab01e709e951b66d20c6a3692	pending	delivering	dispatch.delivering.attempt	attempt 1 of 1 by a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971240.6410728	{}
01a2db0ab11b71f2a2b00bb92d1a3fba	dispatch	01a2db0ab0107434afc8e34c4faac7fd	delivering	delivered	dispatch.delivered.transport_ok	the receiver accepted it	[]	system	a7682e5a:cb029ee4	1798971240.7318506	{}
01a2db0ab11b71f2a2b00bba0c06b3d5	dispatch	01a2db0ab01e709e951b66d20c6a3692	delivering	dead_letter	dispatch.dead_letter.max_attempts	exit code 1	[]	system	a7682e5a:cb029ee4	1798971240.7319796	{}
01a2db0ab11b71f2a2b00bb8256b43a9	schedule_run	77c4fd97-3d3c-4f6e-a88e-797908ba4535	running	failed	run.failed.exit_nonzero	exit code -9	[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]	system	task_worker	1798971240.7310843	{}
01a2db0ab18d751cb28b7fce71350329	schedule_run	f9f87040-6134-485f-aac8-19242943c93f	running	retry_wait	run.retry_wait.backoff	failure 1 of 3 (exit code 1): next attempt in 0.0 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	system	task_worker	1798971240.8457217	{}
01a2db0ab20471809d4ed734cf76662b	schedule_run	e59f8221-2f94-4864-af7d-3f56c72bb079	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971240.9643123	{}
01a2db0ab20471809d4ed735d092eef3	schedule_run	54a8a89a-85a1-463f-9a5b-a16a71e0ab6d	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971240.9643965	{}
01a2db0ab2f77167b0b784f59cdab31e	schedule_run	e59f8221-2f94-4864-af7d-3f56c72bb079	running	timed_out	run.timed_out.deadline	the task took longer than its 0.1 s	[]	system	task_worker	1798971241.2072268	{}
01a2db0ab320703c899f0c8401e5871a	schedule_run	f9f87040-6134-485f-aac8-19242943c93f	retry_wait	queued	run.queued.retry_due	backoff elapsed	[]	system	task_worker	1798971241.2480352	{}
01a2db0ab33770e2b255c736107930b3	schedule_run	54a8a89a-85a1-463f-9a5b-a16a71e0ab6d	running	failed	run.failed.contract_unmet	exit code 0, but the contract is not met: the check "false" ended with exit code 1	[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\\"false\\"", "timeout": 60.0, "end": {"failed": 1}}}}}]	system	task_worker	1798971241.2714396	{}
01a2db0ab3ea70b08566770caa043aa1	schedule_run	f9f87040-6134-485f-aac8-19242943c93f	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971241.4503176	{}
01a2db0ab513719c8f5dac2551f22999	schedule_run	f9f87040-6134-485f-aac8-19242943c93f	running	retry_wait	run.retry_wait.backoff	failure 2 of 3 (exit code 1): next attempt in 0.0 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	system	task_worker	1798971241.7477472	{}
01a2db0ab5af74c2ace89a8fbe05bf9a	schedule_run	f9f87040-6134-485f-aac8-19242943c93f	retry_wait	queued	run.queued.retry_due	backoff elapsed	[]	system	task_worker	1798971241.9037998	{}
01a2db0ab5c074aab78a5559c8321e57	schedule_run	3396f687-6a6e-4ee6-be69-55a1ffa99b19	queued	skipped	run.skipped.expired	expired before it started	[]	system	task_worker	1798971241.920257	{}
01a2db0ab62a726c8b992899270c997d	schedule_run	f9f87040-6134-485f-aac8-19242943c93f	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971242.0269015	{}
01a2db0ab62a726c8b99289a97689813	schedule_run	2499078d-dc74-4991-9a01-9f7882b68b62	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971242.0269907	{}
01a2db0ab6b07744ac3f4dd550d31203	schedule_run	f9f87040-6134-485f-aac8-19242943c93f	running	failed	run.failed.exit_nonzero	exit code 1	[]	system	task_worker	1798971242.160717	{}
01a2db0ab72b72f7a4bb00b47fb2bb43	schedule_run	581883f8-c974-4a7a-ac59-e888a6e0f1fb	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971242.2833703	{}
01a2db0ab7ab72eb8765a58e0ac23e92	schedule_run	2499078d-dc74-4991-9a01-9f7882b68b62	running	failed	run.failed.exit_nonzero	step 2: exit code 1	[]	system	task_worker	1798971242.4119878	{}
01a2db0ab86f73b0a18b076b53a9429e	schedule_run	581883f8-c974-4a7a-ac59-e888a6e0f1fb	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798971242.6075633	{}
01a2db0ab93b75448465268c79bdfd6b	schedule_run	ec0d8752-6f69-4358-9b75-9b3eaf041aea	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971242.8117323	{}
01a2db0abb1b7728a6bf1d91459193b5	schedule_run	6b6a5927-28d7-4384-b038-bd3c754047c4	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971243.291097	{}
01a2db0abcf375f98cc2d0edf035bad8	schedule_run	7db9fbb6-a078-4aa9-ab80-0872422b1f17	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971243.763559	{}
01a2db0abcf375f98cc2d0ee65e24ae3	schedule_run	a2dfdd54-2821-4d73-a3e6-a2b1bba1dd7e	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971243.7636526	{}
01a2db0abe3576ae8abc5bbbbac73cb1	schedule_run	7db9fbb6-a078-4aa9-ab80-0872422b1f17	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798971244.085249	{}
01a2db0abe2e700592de1fdae2be6d05	schedule_run	a2dfdd54-2821-4d73-a3e6-a2b1bba1dd7e	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798971244.078545	{}
01a2db0ac23671ca98c4285f8ec764a6	schedule_run	ec0d8752-6f69-4358-9b75-9b3eaf041aea	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798971245.1104517	{}
01a2db0ac24f71ea9b6a60228481c3f5	schedule_run	6b6a5927-28d7-4384-b038-bd3c754047c4	running	failed	run.failed.exit_nonzero	exit code 1	[]	system	task_worker	1798971245.135983	{}
01a2db0ac3f37604ac875841bb7c009e	schedule_run	a8ed2fd1-ee85-4977-8730-99305806f4f1	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971245.555751	{}
01a2db0acad4703db3315415176c2321	schedule_run	a8ed2fd1-ee85-4977-8730-99305806f4f1	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798971247.316805	{}
01a2db0acba273b08e919d94c5167dc3	schedule_run	f9fd74c4-5d66-4258-b029-e377f0a96603	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971247.5229013	{}
01a2db0ad0f07071a8a0548a557d984e	schedule_run	f9fd74c4-5d66-4258-b029-e377f0a96603	running	completed	run.completed.ok	merged into leasehold-merged/main; check passed	[]	system	task_worker	1798971248.880405	{}
01a2db0ad5a0753b8d5a6a15ed758e6c	schedule_run	1000d5a9-22e4-4e81-a5f6-08d11e198175	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971250.0808887	{}
01a2db0adae472c0ba6686e2193f4cf1	schedule_run	1000d5a9-22e4-4e81-a5f6-08d11e198175	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798971251.4288707	{}
01a2db0adcbb7406a38465c8d166c4a5	schedule_run	76abd987-cbdb-47ce-a373-7040de5396d8	queued	cancelled	run.cancelled.orchestrator	task application cancelled before lease	[]	operator	user-a@host-a	1798971251.899875	{}
01a2db0af22c74b7975dbe7d91e82ccb	schedule_run	b1ec45e4-c26e-4989-98f3-9db213eb5f79	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971257.3884568	{}
01a2db0af25177c6ad03827dacf0966d	schedule_run	b1ec45e4-c26e-4989-98f3-9db213eb5f79	running	failed	run.failed.exit_nonzero	exit code -9	[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]	system	task_worker	1798971257.4258683	{}
01a2db0af3ac701f9e6e581c923c0d87	schedule_run	87b45264-39a6-4ac8-9779-2c6f332a8233	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971257.7721467	{}
01a2db0af3ca70f897ed333e007e1c52	schedule_run	87b45264-39a6-4ac8-9779-2c6f332a8233	running	retry_wait	run.retry_wait.backoff	failure 1 of 2 (exit code 1): next attempt in 49877.7 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	system	task_worker	1798971257.802293	{}
01a2db0af50275b39a34cc8f49896575	schedule_run	623bcf0e-72c7-45e7-8531-7ab1d45dee4a	queued	running	run.started.ok	claimed by host worker a7682e5a:cb029ee4	[]	system	a7682e5a:cb029ee4	1798971258.1149101	{}
01a2db0af55c7319b7855168021c086d	schedule_run	754daa7e-412c-45a0-aabe-7829fab5fe56	queued	waiting_dependency	run.waiting_dependency.not_before	waiting for its start time	[]	operator	user-a@host-a	1798971258.2036757	{}
01a2db0af635715ca6ba1ab385848175	schedule_run	61c9ab9f-333a-4bc2-a165-bfa97a5de481	queued	waiting_dependency	run.waiting_dependency.tasks	waiting for its dependencies	[]	operator	user-a@host-a	1798971258.4211967	{}
\.


--
-- Data for Name: workers; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.workers (worker_id, advertised_capabilities, execution_targets, last_heartbeat_at, leased_run_id) FROM stdin;
a7682e5a:cb029ee4	["leasehold", "leasehold:formats", "leasehold:batches", "leasehold:billed", "leasehold:check-only", "leasehold:rejected", "leasehold:option:base_tip", "leasehold:option:cpus", "leasehold:option:has_max_failures", "leasehold:option:isolate", "leasehold:option:li_branch", "leasehold:option:mem", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:metric", "leasehold:option:network", "leasehold:option:no_prepare", "leasehold:option:on_host", "leasehold:option:output_file", "leasehold:option:parallel_checks", "leasehold:option:repair", "leasehold:option:resumes", "leasehold:option:source", "leasehold:option:squash", "leasehold:option:stagger", "leasehold:option:trust_values", "leasehold:option:use_reserve", "leasehold:on:host-a", "leasehold:capacity:cpus:2", "leasehold:capacity:mem:24102", "leasehold:enforces-mem", "leasehold:agents", "leasehold:worktrees", "leasehold:quotas", "leasehold:extends", "leasehold:studio:a7682e5a", "leasehold:host:a7682e5a"]	["host"]	1798971237.406029	\N
\.


--
-- Name: leasehold_events_number_seq; Type: SEQUENCE SET; Schema: public; Owner: -
--

SELECT pg_catalog.setval('public.leasehold_events_number_seq', 86, true);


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


