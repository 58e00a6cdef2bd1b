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
    notes json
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
000-leasehold-0.2	2027-01-09 09:50:11.251825
\.


--
-- Data for Name: dispatch_outbox; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.dispatch_outbox (id, kind, deliver_to, payload, dedup_key, status, attempt, max_attempts, next_attempt_at, ack_required, ack_token, session_id, schedule_run_id, last_error, created_at, expires_at, updated_at) FROM stdin;
01a2f9db13ce70afae17ba78a334b663	leasehold.task_ended	command:tell	{"type": "leasehold.task_ended", "event": "01a2f9db13ce70afae17ba78a334b663", "timestamp": "2027-01-09T09:50:13.966Z", "data": {"task_id": "2081aa9e-eb7e-41ab-afb4-14d1f676ab25", "kind": "command", "status": "failed", "reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "created_at": 1799488213.7665174, "ended_at": 1799488213.9660814, "run_id": "2081aa9e-eb7e-41ab-afb4-14d1f676ab25", "name": null, "needs_attention": true, "branch": null, "diffstat": null, "work": {"state": "needs_you", "reason": "failed"}}, "title": "Task 2081aa9e failed", "text": "Task 2081aa9e failed after 122 ms: exit code 7."}	leasehold.task_ended:2081aa9e-eb7e-41ab-afb4-14d1f676ab25	delivered	1	12	11799488229.14321	0	\N	\N	2081aa9e-eb7e-41ab-afb4-14d1f676ab25	\N	1799488213.9660814	\N	1799488214.1862185
01a2f9db13ea70ff89604c4d4966f935	leasehold.task_ended	command:false	{"type": "leasehold.task_ended", "event": "01a2f9db13ea70ff89604c4d4966f935", "timestamp": "2027-01-09T09:50:13.994Z", "data": {"task_id": "a5c690e7-d1ab-48ca-bb74-52dc740db741", "kind": "command", "status": "completed", "reason_code": "run.completed.ok", "exit_code": 0, "attempts": 1, "created_at": 1799488213.864517, "ended_at": 1799488213.994498, "run_id": "a5c690e7-d1ab-48ca-bb74-52dc740db741", "name": null, "needs_attention": false, "branch": null, "diffstat": null, "work": {"state": "done", "reason": "completed"}}, "title": "Task a5c690e7 completed", "text": "Task a5c690e7 completed in 75 ms."}	leasehold.task_ended:a5c690e7-d1ab-48ca-bb74-52dc740db741	dead_letter	1	1	11799488229.182978	0	\N	\N	a5c690e7-d1ab-48ca-bb74-52dc740db741	exit code 1	1799488213.994498	\N	1799488214.2045047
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
5c0a3785-aeca-4153-b604-82efd2659443	1	1799488215.534027	claude	894c178f-0ef8-4ab0-9469-a923df4fdecc	The work is done.\n\n- first finding\n- second finding	[]	\N	0	\N	key
\.


--
-- Data for Name: leasehold_attempts; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_attempts (task_id, attempt, owner, ended_at, ended_by, exit_code, signal, core_dumped, user_seconds, system_seconds, max_rss_kib, leftovers, input_tokens, output_tokens, cost_usd) FROM stdin;
2c24676e-4ae4-47e3-ae71-981e19f8dade	1	f71390e6:cd44d366	1799488213.6666973	task	0	\N	0	0	0.002018	19572	0	\N	\N	\N
fdb5938d-7638-44d4-b927-982d228fca9f	1	f71390e6:cd44d366	1799488213.756012	task	0	\N	0	0.001871	0	22388	0	\N	\N	\N
d546d4e5-6ffd-4231-8973-31aaf6228f30	1	f71390e6:cd44d366	1799488213.8119316	task	0	\N	0	0.001811	0	22388	0	\N	\N	\N
2081aa9e-eb7e-41ab-afb4-14d1f676ab25	1	f71390e6:cd44d366	1799488213.9660814	task	7	\N	0	0	0.001934	22388	0	\N	\N	\N
a5c690e7-d1ab-48ca-bb74-52dc740db741	1	f71390e6:cd44d366	1799488213.994498	task	0	\N	0	0	0.002057	22388	0	\N	\N	\N
8f05fc97-4696-4512-ab68-cfbad4d5bda7	1	f71390e6:cd44d366	1799488214.142249	task	\N	9	0	0.001472	0	22388	0	\N	\N	\N
ab271321-72ed-494c-b69b-faa5cfef3410	1	f71390e6:cd44d366	1799488214.2777104	task	1	\N	0	0.002138	0	22388	0	\N	\N	\N
ab271321-72ed-494c-b69b-faa5cfef3410	2	f71390e6:cd44d366	1799488214.4791594	task	1	\N	0	0.001812	0	22388	0	\N	\N	\N
1f9f1a27-c772-4368-ba97-713485e020cf	1	f71390e6:cd44d366	1799488214.6020632	timeout	\N	15	0	0.003036	0	19572	1	\N	\N	\N
85fa24c5-28da-4b81-96a4-539c4a07376a	1	f71390e6:cd44d366	1799488214.6742096	task	0	\N	0	0.010746	0.00646	38572	0	\N	\N	\N
ab271321-72ed-494c-b69b-faa5cfef3410	3	f71390e6:cd44d366	1799488214.827888	task	1	\N	0	0	0.002301	22900	0	\N	\N	\N
74aded7f-079c-422d-bff6-fd93b0ba3744	1	f71390e6:cd44d366	1799488215.1340961	task	1	\N	0	0.008578	0.015569	36236	0	\N	\N	\N
5c0a3785-aeca-4153-b604-82efd2659443	1	f71390e6:cd44d366	1799488215.5433164	task	0	\N	0	0.017307	0.007455	19444	0	3000	300	0.018
00559a2a-ab43-4048-bc50-80c8ff415c9d	1	f71390e6:cd44d366	1799488216.851968	task	0	\N	0	0.001594	0	19700	0	\N	\N	\N
669ec7e1-0bc0-43f9-bd49-ca2e439ffcdc	1	f71390e6:cd44d366	1799488216.8618212	task	0	\N	0	0.001815	0	19572	0	\N	\N	\N
63429c71-c0fb-4b7a-b593-021fcbc3cd9d	1	f71390e6:cd44d366	1799488217.4936783	task	0	\N	0	0.063735	0.072457	39812	0	\N	\N	\N
dd53719f-b6f9-4308-bbab-27d6f42aa083	1	f71390e6:cd44d366	1799488216.75651	task	1	\N	0	0.030734	0.010109	36336	0	\N	\N	\N
fff7ab1b-1a8e-4e74-ab87-375f05e6685e	1	f71390e6:cd44d366	1799488219.1610193	task	0	\N	0	0.061001	0.09647	40504	0	\N	\N	\N
3b140ba6-c4bb-456a-a4f3-9d8410291a50	1	f71390e6:cd44d366	1799488220.2194285	task	0	\N	0	0.08902	0.067218	40892	0	\N	\N	\N
c2c84c86-6365-4060-a70f-f020c983ec1e	1	f71390e6:cd44d366	1799488223.9721627	task	0	\N	0	0.041266	0.04743	36632	0	\N	\N	\N
9b7d1931-0c95-4ffa-b8c5-dbdae4412414	1	f71390e6:cd44d366	1799488232.077892	task	\N	9	0	0	0.003253	19572	0	\N	\N	\N
5ea6ce39-70b8-443f-bdf9-0dd600be5f6f	1	f71390e6:cd44d366	1799488232.4218574	task	1	\N	0	0.001994	0	22388	0	\N	\N	\N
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
3efa9688-9222-4680-b0d1-2656fce73c93	1	00559a2a-ab43-4048-bc50-80c8ff415c9d	completed	["1"]	\N	\N	\N	\N
3efa9688-9222-4680-b0d1-2656fce73c93	2	669ec7e1-0bc0-43f9-bd49-ca2e439ffcdc	completed	["2"]	\N	\N	\N	\N
9826d109-ad21-4819-94b6-f9c67ad89e5b	1	285aba95-58cd-4213-8e6d-f763b117d502	queued	["1. [ ] Add a menu"]	\N	\N	host-a:/fixture/site:main:/fixture/site/TODO.md	\N
9826d109-ad21-4819-94b6-f9c67ad89e5b	2	91ee7da0-557a-4d30-93d0-7c6b00369e82	queued	["2. [ ] Style it"]	\N	1	host-a:/fixture/site:main:/fixture/site/TODO.md	\N
9826d109-ad21-4819-94b6-f9c67ad89e5b	3	aca9dbda-1b5b-445d-9b2c-48fc33519454	cancelled	["3. [ ] Drop it"]	\N	2	host-a:/fixture/site:main:/fixture/site/TODO.md	aca9dbda-1b5b-445d-9b2c-48fc33519454
82833b75-1077-468d-a83e-81993d6411b2	1	836e21e0-6b43-4526-b697-a4f169e80028	queued	["1"]	\N	\N	\N	\N
82833b75-1077-468d-a83e-81993d6411b2	2	a376fc25-8952-4930-9f97-19126d22e562	queued	["2"]	\N	\N	\N	\N
\.


--
-- Data for Name: leasehold_batches; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_batches (id, name, description, column_names, created_at, limit_name, max_parallel, halt_after, old_failures, is_halted, notify, reopened, ended_at, ended_as, submitter, repository, appended_at, notes) FROM stdin;
3efa9688-9222-4680-b0d1-2656fce73c93	sweep	echo acc 0.{n}	["n"]	1799488216.5279205	\N	\N	\N	0	0	\N	0	1799488216.8618212	completed	user-a@host-a		\N	\N
9826d109-ad21-4819-94b6-f9c67ad89e5b	todo	claude {line}	["line"]	1799488233.0177147	\N	\N	\N	0	0	\N	0	\N	\N	user-a@host-a	/fixture/site	1799488234.1380928	{"host-a:/fixture/site:main:/fixture/site/TODO.md": [13855991318233192903]}
82833b75-1077-468d-a83e-81993d6411b2	pending	echo acc 0.{n}	["n"]	1799488237.2511823	batch:pending:82833b75	1	\N	0	0	\N	0	\N	\N	user-a@host-a		\N	\N
\.


--
-- Data for Name: leasehold_bundles; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_bundles (commit_id, base, stored_at, data) FROM stdin;
c2d7c688be8dd0b24a7f459c24819d45ccebcc8f	\N	1799488221.6985316	\\x23207632206769742062756e646c650a2d313032666233333865666233663065393365663731626161346433633538656438633064333231322046697273740a6332643763363838626538646430623234613766343539633234383139643435636365626363386620726566732f6c65617365686f6c642f62756e646c652f633535323238626338653462313535330a0a5041434b00000002000000039d0b789c8d8a4b0a03211005f79ec27d20d8ad8e0a61c81d72821e7d9240e6c3d0811c3f1e21b5a845517a0296c2d2a79243114c35b9c22176a11e1312848998e3044f620e39b1a925c77df13e63b83b148f9e681109cdd798d17275cd33b1918f3ef7d3aabde91d5f598f37ae755f674ba99490f378ecc50dcca8eb4b157fcde681ba6fcdfc0064673672a204789c3334303033315148294a4c2b61e0b2b8bbd2e4829b4de8f1e5b23cb201476bcd6ed81a421464e6a5a45630c4157d8fd9c278f1d4f6f8bcf9ac62aaeaf9f9ff7b00ed3c186239789c2bcd2b282dce484de1020013440377d6a5d88be285d07478025044bcc49d39d7848ff7
af713fb0f8436c6e8cdbfa950676ec492b7e4a37	c2d7c688be8dd0b24a7f459c24819d45ccebcc8f	1799488223.9341867	\\x23207632206769742062756e646c650a2d63326437633638386265386464306232346137663435396332343831396434356363656263633866205365636f6e640a6166373133666230663834333663366538636462666139353036373665633439326237653461333720726566732f6c65617365686f6c642f62756e646c652f343639343336613834383766643138630a0a5041434b00000002000000029f10789c8d8ebb4e433110447b7f857b64b47eaf2314859e921f58afd70425976bdd1889cfc72525531ecdd1cc3c4474600047b9736c4ec467dfd07a48b565cf52a9718d9c53f76ad0215f53b36b991362156c0daa0bcb0db1b00b684b0b9197c58c5dd1f7bcee879efa655ee487b6719767deb7b3b6b99480e89cd74fb0a216dd3ee7947f95150fdd0eea530ffa10a5de841e72ddefcdbcd3e3765aff18036332c9a76802243094a19b0e0eb8a017b6f2477a5dbbdb98276dd52f0b5d503da206789c3334303033315148294a4c2b61e0b2b8bbd2e4829b4de8f1e5b23cb201476bcd6ed81a421464e6a5a45630c4157d8fd9c278f1d4f6f8bcf9ac62aaeaf9f9ff7ba00a0a12d353b11a00009b472382b3b16168c1d444c9fd0c7e7e463e92812b149782
\.


--
-- Data for Name: leasehold_conversations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_conversations (id, session, host, directory, input_tokens, output_tokens, cost_usd) FROM stdin;
5c0a3785-aeca-4153-b604-82efd2659443	894c178f-0ef8-4ab0-9469-a923df4fdecc	f71390e6	/fixture	3000	300	0.018
\.


--
-- Data for Name: leasehold_dependencies; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_dependencies (task_id, after_id, must_complete, ended_as) FROM stdin;
03a712ab-c441-4665-8f35-c144d2f5a386	3a3be692-2522-4ca6-af4d-6eb9259d3890	1	\N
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
1	2424	1799488211.7636087	66fba679-91a8-443b-ba88-3eef87207750	queued	\N
2	2428	1799488211.9578547	66fba679-91a8-443b-ba88-3eef87207750	\N	01a2f9db0bf57683a8541edbadceb393
3	2430	1799488212.0600786	66fba679-91a8-443b-ba88-3eef87207750	\N	01a2f9db0c5c769ea60bc0c90e08fad3
4	2439	1799488213.45552	2c24676e-4ae4-47e3-ae71-981e19f8dade	queued	\N
5	2440	1799488213.5761726	fdb5938d-7638-44d4-b927-982d228fca9f	queued	\N
6	2441	1799488213.5856075	2c24676e-4ae4-47e3-ae71-981e19f8dade	\N	01a2f9db1251779896ab4eb3bcedd508
7	2443	1799488213.6666973	2c24676e-4ae4-47e3-ae71-981e19f8dade	\N	01a2f9db12a275fbb0ba8812824dd1c5
8	2444	1799488213.668758	d546d4e5-6ffd-4231-8973-31aaf6228f30	queued	\N
9	2445	1799488213.6936316	fdb5938d-7638-44d4-b927-982d228fca9f	\N	01a2f9db12bd72bdbfd7cf2fc0cf6123
10	2447	1799488213.756012	fdb5938d-7638-44d4-b927-982d228fca9f	\N	01a2f9db12fc73f8b36789385c0c10ce
11	2449	1799488213.7717652	d546d4e5-6ffd-4231-8973-31aaf6228f30	\N	01a2f9db130b74b9bf3a0fa6bb37c88c
12	2448	1799488213.7665174	2081aa9e-eb7e-41ab-afb4-14d1f676ab25	queued	\N
13	2450	1799488213.8119316	d546d4e5-6ffd-4231-8973-31aaf6228f30	\N	01a2f9db133371439773edc7649101ef
14	2452	1799488213.84349	2081aa9e-eb7e-41ab-afb4-14d1f676ab25	\N	01a2f9db1353716db29a1599e3573ebd
15	2453	1799488213.864517	a5c690e7-d1ab-48ca-bb74-52dc740db741	queued	\N
16	2455	1799488213.9186332	a5c690e7-d1ab-48ca-bb74-52dc740db741	\N	01a2f9db139e75bba08fd41146a62115
17	2457	1799488213.9722767	8f05fc97-4696-4512-ab68-cfbad4d5bda7	queued	\N
18	2457	1799488213.9660814	2081aa9e-eb7e-41ab-afb4-14d1f676ab25	\N	01a2f9db13ce70afae17ba78a334b663
19	2458	1799488214.0226672	8f05fc97-4696-4512-ab68-cfbad4d5bda7	\N	01a2f9db14067530baaa1937b29d94ac
20	2459	1799488213.994498	a5c690e7-d1ab-48ca-bb74-52dc740db741	\N	01a2f9db13ea70ff89604c4d4966f935
21	2460	1799488214.0940223	ab271321-72ed-494c-b69b-faa5cfef3410	queued	\N
22	2462	1799488214.142249	8f05fc97-4696-4512-ab68-cfbad4d5bda7	\N	01a2f9db147e72a39429c7aac2b7b0d3
23	2467	1799488214.215314	ab271321-72ed-494c-b69b-faa5cfef3410	\N	01a2f9db14c77656a33c9a3f91d70a75
24	2468	1799488214.232086	1f9f1a27-c772-4368-ba97-713485e020cf	queued	\N
25	2470	1799488214.2777104	ab271321-72ed-494c-b69b-faa5cfef3410	\N	01a2f9db15057713a864a16ae05b058d
26	2471	1799488214.3176227	ab271321-72ed-494c-b69b-faa5cfef3410	\N	01a2f9db152d7507b495033bbf8aa8c4
27	2473	1799488214.3626394	ab271321-72ed-494c-b69b-faa5cfef3410	\N	01a2f9db155a75d69f84d04e5ef3fc1d
28	2473	1799488214.3627214	1f9f1a27-c772-4368-ba97-713485e020cf	\N	01a2f9db155a75d69f84d04f77973624
29	2472	1799488214.3545656	85fa24c5-28da-4b81-96a4-539c4a07376a	queued	\N
30	2475	1799488214.4508803	85fa24c5-28da-4b81-96a4-539c4a07376a	\N	01a2f9db15b276d8849211140dcf152b
31	2476	1799488214.4796743	c5ff7f56-7819-451d-8988-ee7b71df0937	queued	\N
32	2477	1799488214.4791594	ab271321-72ed-494c-b69b-faa5cfef3410	\N	01a2f9db15cf74d6a4e2182f150077c0
33	2480	1799488214.6020632	1f9f1a27-c772-4368-ba97-713485e020cf	\N	01a2f9db164a707dac1071b32d7dd92c
34	2481	1799488214.6244535	cdbed2e9-6a19-4f82-a562-cccb2b601fe1	queued	\N
35	2482	1799488214.6538534	ab271321-72ed-494c-b69b-faa5cfef3410	\N	01a2f9db167d72459aec2f4d65fc3acf
36	2483	1799488214.6742096	85fa24c5-28da-4b81-96a4-539c4a07376a	\N	01a2f9db1692744295802ae271eecc31
37	2484	1799488214.7332735	ab271321-72ed-494c-b69b-faa5cfef3410	\N	01a2f9db16cd7484b50956b9eeee0510
38	2486	1799488214.7744384	74aded7f-079c-422d-bff6-fd93b0ba3744	queued	\N
39	2487	1799488214.827888	ab271321-72ed-494c-b69b-faa5cfef3410	\N	01a2f9db172b758195af4a0eb28b8937
40	2488	1799488214.8593938	74aded7f-079c-422d-bff6-fd93b0ba3744	\N	01a2f9db174b765c92ac0a8220827119
41	2492	1799488214.9625316	5c0a3785-aeca-4153-b604-82efd2659443	queued	\N
42	2495	1799488215.1034608	5c0a3785-aeca-4153-b604-82efd2659443	\N	01a2f9db183f70cca12ab0cf42d0168f
43	2496	1799488215.1340961	74aded7f-079c-422d-bff6-fd93b0ba3744	\N	01a2f9db185e71f091198105c291db9d
44	2498	1799488215.438739	c5ff7f56-7819-451d-8988-ee7b71df0937	\N	01a2f9db198e742b9da164c8eac74949
45	2501	1799488215.5433164	5c0a3785-aeca-4153-b604-82efd2659443	\N	01a2f9db19f77543b78fc0aa5d5442e8
46	2502	1799488215.6714578	63429c71-c0fb-4b7a-b593-021fcbc3cd9d	queued	\N
47	2503	1799488215.7465153	63429c71-c0fb-4b7a-b593-021fcbc3cd9d	\N	01a2f9db1ac2775cb07ded37286b8b16
48	2506	1799488216.108232	dd53719f-b6f9-4308-bbab-27d6f42aa083	queued	\N
49	2507	1799488216.2337391	dd53719f-b6f9-4308-bbab-27d6f42aa083	\N	01a2f9db1ca97438b5a5a8e4ba95faa1
50	2509	1799488216.5279205	00559a2a-ab43-4048-bc50-80c8ff415c9d	queued	\N
51	2509	1799488216.5279205	669ec7e1-0bc0-43f9-bd49-ca2e439ffcdc	queued	\N
52	2511	1799488216.7380657	00559a2a-ab43-4048-bc50-80c8ff415c9d	\N	01a2f9db1ea2777a843b28cdc1da4524
53	2511	1799488216.7381516	669ec7e1-0bc0-43f9-bd49-ca2e439ffcdc	\N	01a2f9db1ea2777a843b28ced1067a70
54	2513	1799488216.851968	00559a2a-ab43-4048-bc50-80c8ff415c9d	\N	01a2f9db1f137298a907579bcd199640
55	2514	1799488216.8618212	669ec7e1-0bc0-43f9-bd49-ca2e439ffcdc	\N	01a2f9db1f1d7295b932886031eb3201
56	2517	1799488217.4936783	63429c71-c0fb-4b7a-b593-021fcbc3cd9d	\N	01a2f9db21957049b4734a4d326074a1
57	2520	1799488217.6194901	dd53719f-b6f9-4308-bbab-27d6f42aa083	\N	01a2f9db2213761787afeb181e8f7e53
58	2522	1799488217.8590496	fff7ab1b-1a8e-4e74-ab87-375f05e6685e	queued	\N
59	2523	1799488217.9307756	fff7ab1b-1a8e-4e74-ab87-375f05e6685e	\N	01a2f9db234a75f79909612e7b42980c
60	2528	1799488219.1610193	fff7ab1b-1a8e-4e74-ab87-375f05e6685e	\N	01a2f9db2819746284d9b005afe5f949
61	2528	1799488219.1551986	3b140ba6-c4bb-456a-a4f3-9d8410291a50	queued	\N
62	2529	1799488219.3382692	3b140ba6-c4bb-456a-a4f3-9d8410291a50	\N	01a2f9db28ca75df80d15868524c37a9
63	2530	1799488220.2194285	3b140ba6-c4bb-456a-a4f3-9d8410291a50	\N	01a2f9db2c3b7375b0cccdac3df2b829
64	2532	1799488221.714431	c2c84c86-6365-4060-a70f-f020c983ec1e	queued	\N
65	2534	1799488222.2305083	c2c84c86-6365-4060-a70f-f020c983ec1e	\N	01a2f9db34167631afe59b6cb0356402
66	2538	1799488223.9721627	c2c84c86-6365-4060-a70f-f020c983ec1e	\N	01a2f9db3ae474aca5e65af5b9d304d4
67	2540	1799488224.3523238	cdbed2e9-6a19-4f82-a562-cccb2b601fe1	\N	01a2f9db3c607599ab43eec62be45a38
68	2541	1799488231.8106368	9b7d1931-0c95-4ffa-b8c5-dbdae4412414	queued	\N
69	2543	1799488231.967993	9b7d1931-0c95-4ffa-b8c5-dbdae4412414	\N	01a2f9db5a1f77bbabfe8c8b945530f0
70	2545	1799488232.077892	9b7d1931-0c95-4ffa-b8c5-dbdae4412414	\N	01a2f9db5a8d70559cb0089bc49da2d3
71	2546	1799488232.3097463	5ea6ce39-70b8-443f-bdf9-0dd600be5f6f	queued	\N
72	2547	1799488232.3728907	5ea6ce39-70b8-443f-bdf9-0dd600be5f6f	\N	01a2f9db5bb476acbd45e77b9f90ff32
73	2548	1799488232.4218574	5ea6ce39-70b8-443f-bdf9-0dd600be5f6f	\N	01a2f9db5be572659b3284e89722c290
74	2552	1799488233.0177147	285aba95-58cd-4213-8e6d-f763b117d502	queued	\N
75	2552	1799488233.0177147	91ee7da0-557a-4d30-93d0-7c6b00369e82	queued	\N
76	2552	1799488233.0177147	aca9dbda-1b5b-445d-9b2c-48fc33519454	queued	\N
77	2556	1799488234.1380928	aca9dbda-1b5b-445d-9b2c-48fc33519454	\N	01a2f9db6299712495b1c30e12ed7bf6
78	2557	1799488234.5840697	c535fd67-e91e-4751-8b80-bb71c93a0a10	queued	\N
79	2558	1799488234.6419144	c535fd67-e91e-4751-8b80-bb71c93a0a10	\N	01a2f9db6491766c9802f1286c34d651
80	2560	1799488234.8106403	36a70eda-fa88-4bb0-b07e-cc3d8fff06b6	queued	\N
81	2560	1799488234.8106403	36a70eda-fa88-4bb0-b07e-cc3d8fff06b6	\N	01a2f9db653b74dd8dc6dd6c0a983b23
82	2561	1799488234.906217	a11e0fa6-d143-47ee-a631-85efdb94a232	queued	\N
83	2562	1799488235.0019739	82989015-4ed6-4fc9-9c37-fb6e1f781265	queued	\N
84	2563	1799488235.0932066	3a3be692-2522-4ca6-af4d-6eb9259d3890	queued	\N
85	2564	1799488235.1915703	03a712ab-c441-4665-8f35-c144d2f5a386	queued	\N
86	2564	1799488235.1915703	03a712ab-c441-4665-8f35-c144d2f5a386	\N	01a2f9db66b876f68c205847893e43d5
87	2567	1799488236.1867888	d2f011dc-17f1-4647-b32f-68e965c5be00	queued	\N
88	2568	1799488236.905518	f1ab922d-abdb-413c-93b0-544ba6298dc2	queued	\N
89	2569	1799488237.2511823	836e21e0-6b43-4526-b697-a4f169e80028	queued	\N
90	2569	1799488237.2511823	a376fc25-8952-4930-9f97-19126d22e562	queued	\N
\.


--
-- Data for Name: leasehold_keys; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_keys (key, payload_hash, task_id, created_at) FROM stdin;
gone:1	1d36b34a046fa389714a23006eb24618998ee91d857642d995a1d771445919ec	66fba679-91a8-443b-ba88-3eef87207750	1799488211.7636087
nightly:1	522bc436ddaf7d56839b145a7355c5ac8d4b2dbaf69b73211d3579d20b016153	2c24676e-4ae4-47e3-ae71-981e19f8dade	1799488213.45552
\.


--
-- Data for Name: leasehold_limits; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_limits (name, slots, closed_until, reason, probe_at, probe_id, openings) FROM stdin;
account	1	\N	\N	\N	\N	\N
claude	\N	\N	\N	\N	\N	\N
merge:main:21fa89ce	1	\N	\N	\N	\N	\N
merge:main:2f356ed1	1	\N	\N	\N	\N	\N
batch:pending:82833b75	1	\N	\N	\N	\N	\N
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
store_id	dc75dcee85614f6ead1b5add6d1a4bf2
created_at	1799488211
\.


--
-- Data for Name: leasehold_migrations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_migrations (version, run_on) FROM stdin;
20261217000001	2027-01-09 09:50:11.251825
20261217000002	2027-01-09 09:50:11.251825
20261217000003	2027-01-09 09:50:11.251825
20261223000004	2027-01-09 09:50:11.251825
20261223000005	2027-01-09 09:50:11.251825
20261224000006	2027-01-09 09:50:11.251825
20261225000007	2027-01-09 09:50:11.251825
20261225000008	2027-01-09 09:50:11.251825
20261225000009	2027-01-09 09:50:11.251825
20261226000010	2027-01-09 09:50:11.251825
20261226000011	2027-01-09 09:50:11.251825
20261226000012	2027-01-09 09:50:11.251825
20261226000013	2027-01-09 09:50:11.251825
20261226000014	2027-01-09 09:50:11.251825
20261226000015	2027-01-09 09:50:11.251825
20261226000016	2027-01-09 09:50:11.251825
20261226000017	2027-01-09 09:50:11.251825
20261227000018	2027-01-09 09:50:11.251825
20261230000019	2027-01-09 09:50:11.251825
20261230000020	2027-01-09 09:50:11.251825
20261231000021	2027-01-09 09:50:11.251825
20261231000022	2027-01-09 09:50:11.251825
20270101000023	2027-01-09 09:50:11.251825
20270102000024	2027-01-09 09:50:11.251825
20270104000025	2027-01-09 09:50:11.251825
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
2c24676e-4ae4-47e3-ae71-981e19f8dade	1	host-a	\\x68656c6c6f0a	\\x	\N	\N
5c0a3785-aeca-4153-b604-82efd2659443	1	host-a	\\x7b2274797065223a2273797374656d222c2273756274797065223a22696e6974222c22637764223a222f70726f6a656374222c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c226d63705f73657276657273223a5b5d2c226d6f64656c223a22636c617564652d6f7075732d352d36222c227065726d697373696f6e4d6f6465223a226163636570744564697473222c226170694b6579536f75726365223a22414e5448524f5049435f4150495f4b4559222c22636c617564655f636f64655f76657273696f6e223a22322e312e333538227d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f363634393232643236333730222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a22746f6f6c5f757365222c226964223a22746f6f6c755f363634393232643236333730222c226e616d65223a225772697465222c22696e707574223a7b2266696c655f70617468223a22612e747874222c22636f6e74656e74223a2268656c6c6f5c6e227d7d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2266666439356565642d643032312d346337642d396439342d313539653533303530386630222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3234355a227d0a7b2274797065223a2275736572222c226d657373616765223a7b22726f6c65223a2275736572222c22636f6e74656e74223a5b7b22746f6f6c5f7573655f6964223a22746f6f6c755f363634393232643236333730222c2274797065223a22746f6f6c5f726573756c74222c22636f6e74656e74223a2246696c652063726561746564207375636365737366756c6c792061743a20612e747874202866696c652073746174652069732063757272656e7420696e20796f757220636f6e7465787420e28094206e6f206e65656420746f2052656164206974206261636b29227d5d7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2238363139356534362d633332392d346136662d626536312d353734383261316136333233222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3239375a222c22746f6f6c5f7573655f726573756c74223a7b2274797065223a22637265617465222c2266696c6550617468223a22612e747874222c22636f6e74656e74223a2268656c6c6f5c6e222c22737472756374757265645061746368223a5b5d2c226f726967696e616c46696c65223a6e756c6c2c22757365724d6f646966696564223a66616c73657d2c22746f6f6c5f726573756c745f6d657461223a5b7b226964223a22746f6f6c755f363634393232643236333730222c2277726974655f6b696e64223a22637265617465222c227065726d697373696f6e5f6465636973696f6e223a7b226465636973696f6e223a22616363657074222c22736f75726365223a22636f6e666967222c22726561736f6e5f74797065223a226d6f6465227d7d5d7d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f386535373833376566376163222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a22746f6f6c5f757365222c226964223a22746f6f6c755f386535373833376566376163222c226e616d65223a2242617368222c22696e707574223a7b22636f6d6d616e64223a22707974686f6e33202d63205c226f70656e285c5c5c22622e7478745c5c5c222c5c5c5c22775c5c5c22295c22227d7d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2232343234306362622d303439662d343131622d396639322d386533376234323065333032222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3333355a227d0a7b2274797065223a2275736572222c226d657373616765223a7b22726f6c65223a2275736572222c22636f6e74656e74223a5b7b22746f6f6c5f7573655f6964223a22746f6f6c755f386535373833376566376163222c2274797065223a22746f6f6c5f726573756c74222c22636f6e74656e74223a22284261736820636f6d706c657465642077697468206e6f206f757470757429222c2269735f6572726f72223a66616c73657d5d7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2265373230313039372d366637362d346164332d393437632d303130363062366538363766222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3534305a222c22746f6f6c5f7573655f726573756c74223a7b227374646f7574223a22222c22737464657272223a22222c22696e746572727570746564223a66616c73652c226973496d616765223a66616c73652c226e6f4f75747075744578706563746564223a66616c73657d2c22746f6f6c5f726573756c745f6d657461223a5b7b226964223a22746f6f6c755f386535373833376566376163222c227065726d697373696f6e5f6465636973696f6e223a7b226465636973696f6e223a22616363657074222c22736f75726365223a22636f6e666967222c22726561736f6e5f74797065223a2272756c65227d7d5d7d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f313632356434626334643030222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a2274657874222c2274657874223a2254686520776f726b20697320646f6e652e5c6e5c6e2d2066697273742066696e64696e675c6e2d207365636f6e642066696e64696e67227d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2263623961356330392d306237642d343362392d613736332d313964643930376436643238222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3537355a227d0a7b226475726174696f6e5f6170695f6d73223a37322c2273746f705f726561736f6e223a22656e645f7475726e222c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c22746f74616c5f636f73745f757364223a302e3031383030303030303030303030303030322c227573616765223a7b22696e7075745f746f6b656e73223a333030302c2263616368655f6372656174696f6e5f696e7075745f746f6b656e73223a302c2263616368655f726561645f696e7075745f746f6b656e73223a302c226f75747075745f746f6b656e73223a3330302c226f75747075745f746f6b656e735f64657461696c73223a7b227468696e6b696e675f746f6b656e73223a307d2c227365727665725f746f6f6c5f757365223a7b227765625f7365617263685f7265717565737473223a302c227765625f66657463685f7265717565737473223a307d2c22736572766963655f74696572223a227374616e64617264222c2263616368655f6372656174696f6e223a7b22657068656d6572616c5f31685f696e7075745f746f6b656e73223a302c22657068656d6572616c5f356d5f696e7075745f746f6b656e73223a307d2c22696e666572656e63655f67656f223a22222c22697465726174696f6e73223a5b5d2c227370656564223a227374616e64617264222c2266616c6c6261636b5f637265646974223a6e756c6c7d2c226d6f64656c5573616765223a7b22636c617564652d6f7075732d352d36223a7b22696e707574546f6b656e73223a333030302c226f7574707574546f6b656e73223a3330302c22636163686552656164496e707574546f6b656e73223a302c2263616368654372656174696f6e496e707574546f6b656e73223a302c227765625365617263685265717565737473223a302c22636f7374555344223a302e3031383030303030303030303030303030322c22636f6e7465787457696e646f77223a313030303030302c226d61784f7574707574546f6b656e73223a3132383030302c227468696e6b696e67546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c356d496e707574546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c3168496e707574546f6b656e73223a302c2263616e6f6e6963616c4d6f64656c223a22636c617564652d6f7075732d352d36222c2270726f7669646572223a2266697273745061727479222c22636f73744261736973223a226c697374227d7d2c227065726d697373696f6e5f64656e69616c73223a5b5d2c227465726d696e616c5f726561736f6e223a22636f6d706c65746564222c22666173745f6d6f64655f7374617465223a226f6666222c22666173745f6d6f64655f64697361626c65645f726561736f6e223a2273646b5f6f70745f696e5f7265717569726564222c227375626167656e745f7374617473223a7b22737061776e6564223a302c22726571756573746564223a7b226261636b67726f756e64223a302c22666f726567726f756e64223a302c22756e736574223a307d2c22737461727465645f696e5f6261636b67726f756e64223a302c226d61785f6465707468223a302c22737061776e65645f62795f7375626167656e7473223a302c22636f6d706c65746564223a302c226661696c6564223a302c226b696c6c6564223a7b22706172656e74223a302c2275736572223a302c2273797374656d223a307d2c2272656675736564223a7b2264657074685f6c696d6974223a302c22636f6e63757272656e63795f6c696d6974223a302c22627564676574223a307d2c2262795f74797065223a7b7d7d2c227361666574795f73746f7073223a302c2269735f6572726f72223a66616c73652c226e756d5f7475726e73223a332c2273756274797065223a2273756363657373222c226170695f6572726f725f737461747573223a6e756c6c2c22726573756c74223a2254686520776f726b20697320646f6e652e5c6e5c6e2d2066697273742066696e64696e675c6e2d207365636f6e642066696e64696e67222c22747466745f6d73223a3138362c2274797065223a22726573756c74222c226475726174696f6e5f6d73223a3532352c2275756964223a2265333835363337312d326163622d346261332d386536612d656331643033373335613831222c22747466745f73747265616d5f6d73223a3138352c2274696d655f746f5f726571756573745f6d73223a3137342c2266697273745f636f6e74656e745f6672616d655f6d73223a3138352c227175657565645f7475726e5f636f756e74223a302c22726573756c745f696e646578223a302c226d6f64656c5f75736167655f73696e63655f6c6173745f726573756c74223a7b22636c617564652d6f7075732d352d36223a7b22696e707574546f6b656e73223a333030302c226f7574707574546f6b656e73223a3330302c22636163686552656164496e707574546f6b656e73223a302c2263616368654372656174696f6e496e707574546f6b656e73223a302c227765625365617263685265717565737473223a302c22636f7374555344223a302e3031383030303030303030303030303030322c22636f6e7465787457696e646f77223a313030303030302c226d61784f7574707574546f6b656e73223a3132383030302c227468696e6b696e67546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c356d496e707574546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c3168496e707574546f6b656e73223a302c2263616e6f6e6963616c4d6f64656c223a22636c617564652d6f7075732d352d36222c2270726f7669646572223a2266697273745061727479222c22636f73744261736973223a226c697374227d7d2c227772697474656e5f6174223a22323032362d31322d32355430303a30353a31332e3539315a227d0a	\\x	\N	\N
00559a2a-ab43-4048-bc50-80c8ff415c9d	1	host-a	\\x61636320302e310a	\\x	\N	\N
669ec7e1-0bc0-43f9-bd49-ca2e439ffcdc	1	host-a	\\x61636320302e320a	\\x	\N	\N
fff7ab1b-1a8e-4e74-ab87-375f05e6685e	1	host-a	\\x	\\x6c65617365686f6c643a2074686520636865636b207061737365643b2066696e64696e67206f75742077686174206974732074657374732070726f76650a6c65617365686f6c643a206e6f206e657720746573740a	\N	\N
3b140ba6-c4bb-456a-a4f3-9d8410291a50	1	host-a	\\x	\\x6c65617365686f6c643a206d65726765207469746c6520696e746f206c65617365686f6c642d6d65726765642f6d61696e0a6c65617365686f6c643a2072756e6e696e672074686520636865636b20227472756522206f66207469746c650a6c65617365686f6c643a206d657267656420696e746f206c65617365686f6c642d6d65726765642f6d61696e3b20636865636b207061737365640a	\N	\N
\.


--
-- Data for Name: leasehold_pauses; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_pauses (scope, value, since, source, actor, reason) FROM stdin;
kind	agent	1799488212.9739292	operator	user-a@host-a	\N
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
f1ab922d-abdb-413c-93b0-544ba6298dc2	5c0a3785-aeca-4153-b604-82efd2659443
\.


--
-- Data for Name: leasehold_results; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_results (task_id, next_id, merge_limit, merged_tip, discarded_at, examined_tips, rebuilt_on) FROM stdin;
3b140ba6-c4bb-456a-a4f3-9d8410291a50	\N	merge:main:21fa89ce	\N	\N	\N	\N
fff7ab1b-1a8e-4e74-ab87-375f05e6685e	3b140ba6-c4bb-456a-a4f3-9d8410291a50	\N	43486e344edec65452e03b3d5c4634fa935b6a92	\N	\N	\N
dd53719f-b6f9-4308-bbab-27d6f42aa083	\N	\N	\N	1799488235.7698565	\N	\N
d2f011dc-17f1-4647-b32f-68e965c5be00	\N	merge:main:2f356ed1	\N	\N	\N	\N
63429c71-c0fb-4b7a-b593-021fcbc3cd9d	d2f011dc-17f1-4647-b32f-68e965c5be00	\N	\N	\N	\N	\N
\.


--
-- Data for Name: leasehold_schedules; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_schedules (name, cron, zone, catch_up, jitter, overlap, task, variables, stdin, created_at, next_at, paused_at, fired_at, last_task_id, note) FROM stdin;
nightly	0 2 * * *	UTC	3600	0	skip	{"spec": {"action_kind": "command", "args": {"action_command": "true"}, "execution_target": "host", "required_capabilities": ["leasehold"], "concurrency_key": null, "library_ref": null, "library_content_hash": null}, "settings": {"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}}, "name": "nightly", "priority": 0, "submitter": "user-a@host-a"}	\N	\N	1799488213.2316737	1799546400	1799488213.3763092	\N	\N	\N
\.


--
-- Data for Name: leasehold_steps; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_steps (task_id, step, name, kind, attempt, begun_at, ended_at, exit_code, problem) FROM stdin;
85fa24c5-28da-4b81-96a4-539c4a07376a	1001	\N	check	1	1799488214.524202	1799488214.524202	1	the check "false" ended with exit code 1
74aded7f-079c-422d-bff6-fd93b0ba3744	1	\N	command	1	1799488214.943337	1799488214.9931185	0	\N
74aded7f-079c-422d-bff6-fd93b0ba3744	2	\N	command	1	1799488214.9931514	1799488215.036266	1	\N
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
36a70eda-fa88-4bb0-b07e-cc3d8fff06b6	1799488235.3600707	operator	user-a@host-a	\N
\.


--
-- Data for Name: leasehold_task_results; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_task_results (task_id, fields) FROM stdin;
00559a2a-ab43-4048-bc50-80c8ff415c9d	{"acc": 0.1}
669ec7e1-0bc0-43f9-bd49-ca2e439ffcdc	{"acc": 0.2}
\.


--
-- Data for Name: leasehold_tasks; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_tasks (task_id, settings, variables, stdin, cancel_requested_at, cancel_source, cancel_actor, lease_expiries, failures, wake_at, expires_at, name, named_at, home, home_until, not_before, not_after, submitter) FROM stdin;
2c24676e-4ae4-47e3-ae71-981e19f8dade	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
fdb5938d-7638-44d4-b927-982d228fca9f	{}	\N	\N	\N	\N	\N	0	0	\N	\N	build	1799488213.5761726	\N	\N	\N	\N	user-a@host-a
2081aa9e-eb7e-41ab-afb4-14d1f676ab25	{"notify": {"to": "command:tell", "attempts": 12}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
d546d4e5-6ffd-4231-8973-31aaf6228f30	{"env": {"COLOUR": "***d546d4e5-6ffd-4231-8973-31aaf6228f30:8b53e22f"}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
a5c690e7-d1ab-48ca-bb74-52dc740db741	{"notify": {"to": "command:false", "attempts": 1}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
8f05fc97-4696-4512-ab68-cfbad4d5bda7	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
1f9f1a27-c772-4368-ba97-713485e020cf	{"timeout": 0.1}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
9b7d1931-0c95-4ffa-b8c5-dbdae4412414	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
85fa24c5-28da-4b81-96a4-539c4a07376a	{"contract": {"check": {"argv": ["false"], "timeout": 60.0}}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
cdbed2e9-6a19-4f82-a562-cccb2b601fe1	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
74aded7f-079c-422d-bff6-fd93b0ba3744	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
ab271321-72ed-494c-b69b-faa5cfef3410	{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0}}	\N	\N	\N	\N	\N	0	3	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
5c0a3785-aeca-4153-b604-82efd2659443	{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit"}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
c5ff7f56-7819-451d-8988-ee7b71df0937	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	1799488215.416226	user-a@host-a
63429c71-c0fb-4b7a-b593-021fcbc3cd9d	{"cwd": "/fixture/shop", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "88ae9d1cb24f93297e43619771e6f12c4f9e44b5", "name": "main", "has_uncommitted": false}}}	\N	\N	\N	\N	\N	0	0	\N	\N	typo	1799488215.6714578	\N	\N	\N	\N	user-a@host-a
00559a2a-ab43-4048-bc50-80c8ff415c9d	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "3efa9688-9222-4680-b0d1-2656fce73c93", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	sweep.1	1799488216.5279205	\N	\N	\N	\N	user-a@host-a
669ec7e1-0bc0-43f9-bd49-ca2e439ffcdc	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "3efa9688-9222-4680-b0d1-2656fce73c93", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	sweep.2	1799488216.5279205	\N	\N	\N	\N	user-a@host-a
dd53719f-b6f9-4308-bbab-27d6f42aa083	{"cwd": "/fixture/shop", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "88ae9d1cb24f93297e43619771e6f12c4f9e44b5", "name": "main", "has_uncommitted": false}}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	boot-a:fe00:10013274	1799491816.8525608	\N	\N	user-a@host-a
fff7ab1b-1a8e-4e74-ab87-375f05e6685e	{"cwd": "/fixture/site", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "c2d7c688be8dd0b24a7f459c24819d45ccebcc8f", "name": "main", "has_uncommitted": false}}, "merge": true, "merge_repository": 10012115, "prove": true, "source": {"author": ["t", "t@example.com"], "branch": "main", "checkout": "/fixture/site", "continuation": null, "identity": {"configured_at": "1799488212.534279605", "inode": 10012115}, "setup": null, "subdirectory": "", "url": "/fixture/site.git"}}	\N	\N	\N	\N	\N	0	0	\N	\N	title	1799488217.8590496	\N	\N	\N	\N	user-a@host-a
3b140ba6-c4bb-456a-a4f3-9d8410291a50	{"cwd": "/fixture/site", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "c2d7c688be8dd0b24a7f459c24819d45ccebcc8f", "name": "main", "has_uncommitted": false}}, "merge": true}	\N	\N	\N	\N	\N	0	0	\N	\N	merge:title	1799488219.1551986	\N	\N	\N	\N	user-a@host-a
c2c84c86-6365-4060-a70f-f020c983ec1e	{"cwd": "/fixture/site", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "c2d7c688be8dd0b24a7f459c24819d45ccebcc8f", "name": "main", "has_uncommitted": false}}, "source": {"author": ["t", "t@example.com"], "branch": "main", "checkout": "/fixture/site", "continuation": null, "identity": {"configured_at": "1799488212.534279605", "inode": 10012115}, "setup": null, "subdirectory": "", "url": "/fixture/site.git"}}	\N	\N	\N	\N	\N	0	0	\N	\N	page	1799488221.714431	\N	\N	\N	\N	user-a@host-a
5ea6ce39-70b8-443f-bdf9-0dd600be5f6f	{"retry": {"max_failures": 2, "base": 25920000.0, "cap": 25920000.0}}	\N	\N	\N	\N	\N	0	1	1814790730.2808452	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
285aba95-58cd-4213-8e6d-f763b117d502	{"cwd": "/fixture/site", "idle_timeout": 5400.0, "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "c2d7c688be8dd0b24a7f459c24819d45ccebcc8f", "name": "main", "has_uncommitted": true}}, "batch": "9826d109-ad21-4819-94b6-f9c67ad89e5b", "merge": true, "merge_repository": 10012115, "source": {"author": ["t", "t@example.com"], "branch": "main", "checkout": "/fixture/site", "continuation": null, "identity": {"configured_at": "1799488212.534279605", "inode": 10012115}, "setup": null, "subdirectory": "", "url": "/fixture/site.git"}, "squash": true, "stack": true, "stop_unchanged": true}	\N	\N	\N	\N	\N	0	0	\N	\N	todo.1	1799488233.0177147	\N	\N	\N	\N	user-a@host-a
91ee7da0-557a-4d30-93d0-7c6b00369e82	{"cwd": "/fixture/site", "idle_timeout": 5400.0, "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "c2d7c688be8dd0b24a7f459c24819d45ccebcc8f", "name": "main", "has_uncommitted": true}}, "batch": "9826d109-ad21-4819-94b6-f9c67ad89e5b", "merge": true, "merge_repository": 10012115, "source": {"author": ["t", "t@example.com"], "branch": "main", "checkout": "/fixture/site", "continuation": null, "identity": {"configured_at": "1799488212.534279605", "inode": 10012115}, "setup": null, "subdirectory": "", "url": "/fixture/site.git"}, "squash": true, "stack": true, "stop_unchanged": true}	\N	\N	\N	\N	\N	0	0	\N	\N	todo.2	1799488233.0177147	\N	\N	\N	\N	user-a@host-a
aca9dbda-1b5b-445d-9b2c-48fc33519454	{"cwd": "/fixture/site", "idle_timeout": 5400.0, "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "c2d7c688be8dd0b24a7f459c24819d45ccebcc8f", "name": "main", "has_uncommitted": true}}, "batch": "9826d109-ad21-4819-94b6-f9c67ad89e5b", "merge": true, "merge_repository": 10012115, "source": {"author": ["t", "t@example.com"], "branch": "main", "checkout": "/fixture/site", "continuation": null, "identity": {"configured_at": "1799488212.534279605", "inode": 10012115}, "setup": null, "subdirectory": "", "url": "/fixture/site.git"}, "squash": true, "stack": true, "stop_unchanged": true}	\N	\N	\N	\N	\N	0	0	\N	\N	todo.3	1799488233.0177147	\N	\N	\N	\N	user-a@host-a
c535fd67-e91e-4751-8b80-bb71c93a0a10	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
36a70eda-fa88-4bb0-b07e-cc3d8fff06b6	{}	\N	\N	\N	\N	\N	0	0	2663401834.7630167	\N	\N	\N	\N	\N	2663401834.7630167	\N	user-a@host-a
a11e0fa6-d143-47ee-a631-85efdb94a232	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
82989015-4ed6-4fc9-9c37-fb6e1f781265	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
3a3be692-2522-4ca6-af4d-6eb9259d3890	{"env": {"COLOUR": "***3a3be692-2522-4ca6-af4d-6eb9259d3890:e3f5c6f2"}, "timeout": 3600.0}	{"COLOUR": "blue"}	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
03a712ab-c441-4665-8f35-c144d2f5a386	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
d2f011dc-17f1-4647-b32f-68e965c5be00	{"cwd": "/fixture/shop", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "88ae9d1cb24f93297e43619771e6f12c4f9e44b5", "name": "main", "has_uncommitted": false}}, "merge": true}	\N	\N	\N	\N	\N	0	0	\N	\N	merge:typo	1799488236.1867888	\N	\N	\N	\N	user-a@host-a
f1ab922d-abdb-413c-93b0-544ba6298dc2	{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit", "reply_to": "5c0a3785-aeca-4153-b604-82efd2659443"}}	\N	\N	\N	\N	\N	0	0	\N	\N	again	1799488236.905518	\N	\N	\N	\N	user-a@host-a
836e21e0-6b43-4526-b697-a4f169e80028	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "82833b75-1077-468d-a83e-81993d6411b2", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	pending.1	1799488237.2511823	\N	\N	\N	\N	user-a@host-a
a376fc25-8952-4930-9f97-19126d22e562	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "82833b75-1077-468d-a83e-81993d6411b2", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	pending.2	1799488237.2511823	\N	\N	\N	\N	user-a@host-a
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
f71390e6:cd44d366	["claude", "command", "workflow"]	["claude", "false", "sh", "sleep", "tell", "true"]	10	boot-a:fe00:10013274	\N	\N	4	\N	host-a	0.10.0	\N	\N	["/fixture/site.git"]	[]
\.


--
-- Data for Name: leasehold_worktrees; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_worktrees (task_id, attempt, tree_id, host_id, host, repository, path, base, base_name, branch, head, is_committed, files, insertions, deletions, state, kept_reason, kept_bytes, updated_at, diff, remote, imported_head, imported_branch, imported_host, imported_to, diff_base) FROM stdin;
63429c71-c0fb-4b7a-b593-021fcbc3cd9d	1	63429c71-c0fb-4b7a-b593-021fcbc3cd9d	f71390e6	host-a	/fixture/shop	/fixture/state/worktrees/63429c71-772eed59	88ae9d1cb24f93297e43619771e6f12c4f9e44b5	main	leasehold/typo	e9c58d6968336dbd8d7c52fb7020d4ee5966b3e5	1	1	1	1	removed	\N	\N	1799488217.3377752	{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "README", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/README b/README\\nindex 16984df..41d25f5 100644\\n--- a/README\\n+++ b/README\\n@@ -1 +1 @@\\n-teh\\n+the\\n", "is_truncated": false}	\N	\N	\N	\N	\N	\N
dd53719f-b6f9-4308-bbab-27d6f42aa083	1	dd53719f-b6f9-4308-bbab-27d6f42aa083	f71390e6	host-a	/fixture/shop	/fixture/state/worktrees/dd53719f-7764e235	88ae9d1cb24f93297e43619771e6f12c4f9e44b5	main	leasehold/dd53719f	1b069e8ec6c5ec960b663a4753e83d2af38fa795	1	1	0	0	removed	\N	\N	1799488217.7458863	{"stat": {"files": 1, "insertions": 0, "deletions": 0}, "files": [{"path": "broken", "old_path": null, "insertions": 0, "deletions": 0}], "patch": "diff --git a/broken b/broken\\nnew file mode 100644\\nindex 0000000..e69de29\\n", "is_truncated": false}	\N	\N	\N	\N	\N	\N
fff7ab1b-1a8e-4e74-ab87-375f05e6685e	1	fff7ab1b-1a8e-4e74-ab87-375f05e6685e	f71390e6	host-a	/fixture/site	/fixture/state/worktrees/fff7ab1b-f6d7798a	c2d7c688be8dd0b24a7f459c24819d45ccebcc8f	main	leasehold/title	2e9980f653ee17e13e1eb50d426e4bcb4d2c181b	1	1	1	1	removed	\N	\N	1799488219.0820694	{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "index", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/index b/index\\nindex 5e72f75..2fd89ce 100644\\n--- a/index\\n+++ b/index\\n@@ -1 +1 @@\\n-home\\n+Home\\n", "is_truncated": false}	\N	\N	\N	\N	\N	\N
c2c84c86-6365-4060-a70f-f020c983ec1e	1	c2c84c86-6365-4060-a70f-f020c983ec1e	f71390e6	host-a	/fixture/site	/fixture/state/worktrees/c2c84c86-8b09b020	c2d7c688be8dd0b24a7f459c24819d45ccebcc8f	main	leasehold/page	af713fb0f8436c6e8cdbfa950676ec492b7e4a37	1	1	1	0	removed	\N	\N	1799488223.9341867	{"stat": {"files": 1, "insertions": 1, "deletions": 0}, "files": [{"path": "page", "old_path": null, "insertions": 1, "deletions": 0}], "patch": "diff --git a/page b/page\\nnew file mode 100644\\nindex 0000000..0a38dda\\n--- /dev/null\\n+++ b/page\\n@@ -0,0 +1 @@\\n+unpushed\\n", "is_truncated": false}	/fixture/site.git	\N	\N	\N	\N	\N
\.


--
-- Data for Name: schedule_runs; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.schedule_runs (id, schedule_id, invocation_id, trigger_context, action_kind, action_args, status, exit_code, chain_parent_id, chain_depth, fired_at, ended_at, error_detail, created_at, updated_at, status_reason_code, status_reason_summary, status_evidence_refs, queued_at, leased_by, lease_expires_at, concurrency_key, lease_attempts, required_capabilities, execution_target, library_ref, library_content_hash) FROM stdin;
2c24676e-4ae4-47e3-ae71-981e19f8dade	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo hello"]}	completed	0	\N	0	1799488213.45552	1799488213.6666973	\N	1799488213.45552	1799488213.6666973	run.completed.ok	task execution completed	[]	11799488213.45552	f71390e6:cd44d366	1799488223.602282	\N	1	["leasehold"]	host	\N	\N
fdb5938d-7638-44d4-b927-982d228fca9f	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1799488213.5761726	1799488213.756012	\N	1799488213.5761726	1799488213.756012	run.completed.ok	task execution completed	[]	11799488213.576172	f71390e6:cd44d366	1799488223.711236	\N	1	["limit:account"]	host	\N	\N
d546d4e5-6ffd-4231-8973-31aaf6228f30	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1799488213.668758	1799488213.8119316	\N	1799488213.668758	1799488213.8119316	run.completed.ok	task execution completed	[]	11799488213.668758	f71390e6:cd44d366	1799488223.775807	\N	1	["leasehold"]	host	\N	\N
2081aa9e-eb7e-41ab-afb4-14d1f676ab25	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "exit 7"]}	failed	7	\N	0	1799488213.7665174	1799488213.9660814	exit code 7	1799488213.7665174	1799488213.9660814	run.failed.exit_nonzero	exit code 7	[]	11799488213.766518	f71390e6:cd44d366	1799488223.846335	\N	1	["leasehold"]	host	\N	\N
a5c690e7-d1ab-48ca-bb74-52dc740db741	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1799488213.864517	1799488213.994498	\N	1799488213.864517	1799488213.994498	run.completed.ok	task execution completed	[]	11799488213.864517	f71390e6:cd44d366	1799488223.923299	\N	1	["leasehold"]	host	\N	\N
8f05fc97-4696-4512-ab68-cfbad4d5bda7	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}	failed	-9	\N	0	1799488213.9722767	1799488214.142249	exit code -9	1799488213.9722767	1799488214.142249	run.failed.exit_nonzero	exit code -9	[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]	11799488213.972277	f71390e6:cd44d366	1799488224.063659	\N	1	["leasehold"]	host	\N	\N
1f9f1a27-c772-4368-ba97-713485e020cf	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "sleep 60"]}	timed_out	\N	\N	0	1799488214.232086	1799488214.6020632	\N	1799488214.232086	1799488214.6020632	run.timed_out.deadline	the task took longer than its 0.1 s	[]	11799488214.232086	f71390e6:cd44d366	1799488224.366661	\N	1	["leasehold"]	host	\N	\N
85fa24c5-28da-4b81-96a4-539c4a07376a	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	failed	0	\N	0	1799488214.3545656	1799488214.6742096	exit code 0, but the contract is not met: the check "false" ended with exit code 1\nexit code 1	1799488214.3545656	1799488214.6742096	run.failed.contract_unmet	exit code 0, but the contract is not met: the check "false" ended with exit code 1	[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\\"false\\"", "timeout": 60.0, "end": {"failed": 1}}}}}]	11799488214.354565	f71390e6:cd44d366	1799488224.452148	\N	1	["leasehold"]	host	\N	\N
ab271321-72ed-494c-b69b-faa5cfef3410	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "false"]}	failed	1	\N	0	1799488214.0940223	1799488214.827888	exit code 1	1799488214.0940223	1799488214.827888	run.failed.exit_nonzero	exit code 1	[]	11799488214.094023	f71390e6:cd44d366	1799488224.738232	\N	3	["leasehold"]	host	\N	\N
74aded7f-079c-422d-bff6-fd93b0ba3744	\N	\N	{}	workflow	{"steps": [{"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "true"]}}, {"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "false"]}}]}	failed	1	\N	0	1799488214.7744384	1799488215.1340961	step 2: exit code 1	1799488214.7744384	1799488215.1340961	run.failed.exit_nonzero	step 2: exit code 1	[]	11799488214.774439	f71390e6:cd44d366	1799488224.863512	\N	1	["leasehold"]	host	\N	\N
c5ff7f56-7819-451d-8988-ee7b71df0937	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	skipped	\N	\N	0	1799488214.4796743	1799488215.438739	\N	1799488214.4796743	1799488215.438739	run.skipped.expired	expired before it started	[]	11799488214.479675	\N	\N	\N	0	["leasehold", "nobody"]	host	\N	\N
5c0a3785-aeca-4153-b604-82efd2659443	\N	\N	{}	claude	{"prompt": "hello"}	completed	0	\N	0	1799488214.9625316	1799488215.5433164	\N	1799488214.9625316	1799488215.5433164	run.completed.ok	task execution completed	[]	11799488214.962532	f71390e6:cd44d366	1799488225.168033	\N	1	["limit:claude", "leasehold:agents"]	host	\N	\N
00559a2a-ab43-4048-bc50-80c8ff415c9d	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}	completed	0	\N	0	1799488216.5279205	1799488216.851968	\N	1799488216.5279205	1799488216.851968	run.completed.ok	task execution completed	[]	11799488216.52792	f71390e6:cd44d366	1799488226.744377	\N	1	["leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
669ec7e1-0bc0-43f9-bd49-ca2e439ffcdc	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}	completed	0	\N	0	1799488216.5279205	1799488216.8618212	\N	1799488216.5279205	1799488216.8618212	run.completed.ok	task execution completed	[]	11799488216.52792	f71390e6:cd44d366	1799488226.744977	\N	1	["leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
63429c71-c0fb-4b7a-b593-021fcbc3cd9d	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo the >README"]}	completed	0	\N	0	1799488215.6714578	1799488217.4936783	\N	1799488215.6714578	1799488217.4936783	run.completed.ok	task execution completed	[]	11799488215.671457	f71390e6:cd44d366	1799488225.747694	\N	1	["leasehold", "leasehold:worktrees"]	local_worktree	\N	\N
dd53719f-b6f9-4308-bbab-27d6f42aa083	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "touch broken; false"]}	failed	1	\N	0	1799488216.108232	1799488216.75651	exit code 1	1799488216.108232	1799488217.6194901	run.failed.exit_nonzero	exit code 1	[]	11799488216.108232	f71390e6:cd44d366	1799488226.241816	\N	1	["leasehold", "leasehold:worktrees"]	local_worktree	\N	\N
fff7ab1b-1a8e-4e74-ab87-375f05e6685e	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo Home >index"]}	completed	0	\N	0	1799488217.8590496	1799488219.1610193	\N	1799488217.8590496	1799488219.1610193	run.completed.ok	task execution completed	[{"kind": "leasehold_grounds", "leasehold_grounds": {"tests": {"commit": "2e9980f653ee17e13e1eb50d426e4bcb4d2c181b", "old_tests": "unchanged", "new_tests": "none", "planted_test": "not_known", "changed_tests": [], "shared_files": [], "old_failure": null, "old_output": [], "is_base_red": false, "uncertainty": null}}}]	11799488217.859049	f71390e6:cd44d366	1799488228.480013	\N	1	["leasehold", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:prove", "leasehold:option:source", "leasehold:worktrees"]	local_worktree	\N	\N
cdbed2e9-6a19-4f82-a562-cccb2b601fe1	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	cancelled	\N	\N	0	1799488214.6244535	1799488224.3523238	\N	1799488214.6244535	1799488224.3523238	run.cancelled.orchestrator	task application cancelled before lease	[]	11799488214.624454	\N	\N	\N	0	["leasehold", "nobody"]	host	\N	\N
3b140ba6-c4bb-456a-a4f3-9d8410291a50	\N	\N	{}	leasehold:merge	{"task": "fff7ab1b-1a8e-4e74-ab87-375f05e6685e", "name": "title", "base_branch": "main", "limit": "merge:main:21fa89ce", "is_revert": false, "is_restored": false, "accepted": null, "repairs": 0, "obstacle": ""}	completed	0	\N	0	1799488219.1551986	1799488220.2194285	\N	1799488219.1551986	1799488220.2194285	run.completed.ok	merged into leasehold-merged/main; check passed	[]	11799488217.859049	f71390e6:cd44d366	1799488229.346558	\N	1	["limit:merge:main:21fa89ce", "leasehold", "leasehold:option:merge", "leasehold:worktrees", "leasehold:host:f71390e6"]	local_worktree	\N	\N
c2c84c86-6365-4060-a70f-f020c983ec1e	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "cp draft page"]}	completed	0	\N	0	1799488221.714431	1799488223.9721627	\N	1799488221.714431	1799488223.9721627	run.completed.ok	task execution completed	[]	11799488221.714432	f71390e6:cd44d366	1799488232.236074	\N	1	["leasehold", "leasehold:option:source", "leasehold:worktrees"]	local_worktree	\N	\N
9b7d1931-0c95-4ffa-b8c5-dbdae4412414	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}	failed	-9	8f05fc97-4696-4512-ab68-cfbad4d5bda7	1	1799488231.8106368	1799488232.077892	exit code -9	1799488231.8106368	1799488232.077892	run.failed.exit_nonzero	exit code -9	[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]	11799488231.810637	f71390e6:cd44d366	1799488241.970153	\N	1	["leasehold"]	host	\N	\N
5ea6ce39-70b8-443f-bdf9-0dd600be5f6f	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "false"]}	retry_wait	\N	\N	0	1799488232.3097463	\N	\N	1799488232.3097463	1799488232.4218574	run.retry_wait.backoff	failure 1 of 2 (exit code 1): next attempt in 15302497.9 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	11799488232.309746	\N	\N	\N	1	["leasehold"]	host	\N	\N
91ee7da0-557a-4d30-93d0-7c6b00369e82	\N	\N	{}	claude	{"prompt": "2. [ ] Style it"}	queued	\N	\N	0	1799488233.0177147	\N	\N	1799488233.0177147	\N	\N	\N	\N	11799488233.017715	\N	\N	\N	0	["limit:claude", "nobody", "leasehold:agents", "leasehold:batches", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:source", "leasehold:option:squash", "leasehold:option:stack", "leasehold:option:stop_unchanged", "leasehold:worktrees", "leasehold:behind"]	local_worktree	\N	\N
285aba95-58cd-4213-8e6d-f763b117d502	\N	\N	{}	claude	{"prompt": "1. [ ] Add a menu"}	queued	\N	\N	0	1799488233.0177147	\N	\N	1799488233.0177147	\N	\N	\N	\N	11799488233.017715	\N	\N	\N	0	["limit:claude", "nobody", "leasehold:agents", "leasehold:batches", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:source", "leasehold:option:squash", "leasehold:option:stack", "leasehold:option:stop_unchanged", "leasehold:worktrees"]	local_worktree	\N	\N
aca9dbda-1b5b-445d-9b2c-48fc33519454	\N	\N	{}	claude	{"prompt": "3. [ ] Drop it"}	cancelled	\N	\N	0	1799488233.0177147	1799488234.1380928	\N	1799488233.0177147	1799488234.1380928	run.cancelled.orchestrator	withdrawn, since it was ticked in its list	[]	11799488233.017715	\N	\N	\N	0	["limit:claude", "nobody", "leasehold:agents", "leasehold:batches", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:source", "leasehold:option:squash", "leasehold:option:stack", "leasehold:option:stop_unchanged", "leasehold:worktrees", "leasehold:behind"]	local_worktree	\N	\N
c535fd67-e91e-4751-8b80-bb71c93a0a10	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "[ \\"$FIXTURE_ENDS\\" ] || { echo >started; sleep 60; }"]}	running	\N	\N	0	1799488234.5840697	\N	\N	1799488234.5840697	1799488234.6419144	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	11799488234.58407	f71390e6:cd44d366	1799488244.643613	\N	1	["leasehold"]	host	\N	\N
a11e0fa6-d143-47ee-a631-85efdb94a232	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	queued	\N	\N	0	1799488234.906217	\N	\N	1799488234.906217	\N	\N	\N	\N	11799488234.906218	\N	\N	host-a:gpu-exclusive	0	["leasehold", "gpu-exclusive"]	host	\N	\N
82989015-4ed6-4fc9-9c37-fb6e1f781265	\N	\N	{}	agent	{"action_prompt": "tidy up"}	queued	\N	\N	0	1799488235.0019739	\N	\N	1799488235.0019739	\N	\N	\N	\N	1799488235.0019739	\N	\N	\N	0	[]	host	\N	\N
3a3be692-2522-4ca6-af4d-6eb9259d3890	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "[ \\"$COLOUR\\" = blue ]"]}	queued	\N	\N	0	1799488235.0932066	\N	\N	1799488235.0932066	\N	\N	\N	\N	11799488235.093206	\N	\N	\N	0	["leasehold"]	host	\N	\N
03a712ab-c441-4665-8f35-c144d2f5a386	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	waiting_dependency	\N	\N	0	1799488235.1915703	\N	\N	1799488235.1915703	1799488235.1915703	run.waiting_dependency.tasks	waiting for its dependencies	[]	11799488235.19157	\N	\N	\N	0	["leasehold"]	host	\N	\N
36a70eda-fa88-4bb0-b07e-cc3d8fff06b6	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	waiting_dependency	\N	\N	0	1799488234.8106403	\N	\N	1799488234.8106403	1799488234.8106403	run.waiting_dependency.not_before	waiting for its start time	[]	11799488234.81064	\N	\N	\N	0	["leasehold", "leasehold:paused"]	host	\N	\N
d2f011dc-17f1-4647-b32f-68e965c5be00	\N	\N	{}	leasehold:merge	{"task": "63429c71-c0fb-4b7a-b593-021fcbc3cd9d", "name": "typo", "base_branch": "main", "limit": "merge:main:2f356ed1", "is_revert": false, "is_restored": false, "accepted": "", "repairs": 0, "obstacle": ""}	queued	\N	\N	0	1799488236.1867888	\N	\N	1799488236.1867888	\N	\N	\N	\N	11799488236.186789	\N	\N	\N	0	["limit:merge:main:2f356ed1", "leasehold", "leasehold:option:merge", "leasehold:worktrees", "leasehold:host:f71390e6"]	local_worktree	\N	\N
f1ab922d-abdb-413c-93b0-544ba6298dc2	\N	\N	{}	claude	{"prompt": "once more"}	queued	\N	\N	0	1799488236.905518	\N	\N	1799488236.905518	\N	\N	\N	\N	11799488236.905518	\N	\N	\N	0	["limit:claude", "leasehold:agents", "leasehold:host:f71390e6"]	host	\N	\N
836e21e0-6b43-4526-b697-a4f169e80028	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}	queued	\N	\N	0	1799488237.2511823	\N	\N	1799488237.2511823	\N	\N	\N	\N	11799488237.251183	\N	\N	\N	0	["limit:batch:pending:82833b75", "leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
a376fc25-8952-4930-9f97-19126d22e562	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}	queued	\N	\N	0	1799488237.2511823	\N	\N	1799488237.2511823	\N	\N	\N	\N	11799488237.251183	\N	\N	\N	0	["limit:batch:pending:82833b75", "leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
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
created_at	1799488211
\.


--
-- Data for Name: status_transitions; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, reason_summary, evidence_refs, source, actor, created_at, metadata) FROM stdin;
01a2f9db0bf57683a8541edbadceb393	schedule_run	66fba679-91a8-443b-ba88-3eef87207750	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488211.9578547	{}
01a2f9db0c5c769ea60bc0c90e08fad3	schedule_run	66fba679-91a8-443b-ba88-3eef87207750	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488212.0600786	{}
01a2f9db1251779896ab4eb3bcedd508	schedule_run	2c24676e-4ae4-47e3-ae71-981e19f8dade	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488213.5856075	{}
01a2f9db12a275fbb0ba8812824dd1c5	schedule_run	2c24676e-4ae4-47e3-ae71-981e19f8dade	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488213.6666973	{}
01a2f9db12bd72bdbfd7cf2fc0cf6123	schedule_run	fdb5938d-7638-44d4-b927-982d228fca9f	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488213.6936316	{}
01a2f9db12fc73f8b36789385c0c10ce	schedule_run	fdb5938d-7638-44d4-b927-982d228fca9f	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488213.756012	{}
01a2f9db130b74b9bf3a0fa6bb37c88c	schedule_run	d546d4e5-6ffd-4231-8973-31aaf6228f30	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488213.7717652	{}
01a2f9db133371439773edc7649101ef	schedule_run	d546d4e5-6ffd-4231-8973-31aaf6228f30	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488213.8119316	{}
01a2f9db1353716db29a1599e3573ebd	schedule_run	2081aa9e-eb7e-41ab-afb4-14d1f676ab25	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488213.84349	{}
01a2f9db139e75bba08fd41146a62115	schedule_run	a5c690e7-d1ab-48ca-bb74-52dc740db741	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488213.9186332	{}
01a2f9db13ce70afae17ba78a334b663	schedule_run	2081aa9e-eb7e-41ab-afb4-14d1f676ab25	running	failed	run.failed.exit_nonzero	exit code 7	[]	system	task_worker	1799488213.9660814	{}
01a2f9db14067530baaa1937b29d94ac	schedule_run	8f05fc97-4696-4512-ab68-cfbad4d5bda7	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488214.0226672	{}
01a2f9db13ea70ff89604c4d4966f935	schedule_run	a5c690e7-d1ab-48ca-bb74-52dc740db741	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488213.994498	{}
01a2f9db14667362b791d7d9f7bfe5c3	dispatch	01a2f9db13ce70afae17ba78a334b663	pending	delivering	dispatch.delivering.attempt	attempt 1 of 12 by f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488214.118239	{}
01a2f9db147e72a39429c7aac2b7b0d3	schedule_run	8f05fc97-4696-4512-ab68-cfbad4d5bda7	running	failed	run.failed.exit_nonzero	exit code -9	[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]	system	task_worker	1799488214.142249	{}
01a2f9db14a1760e9cf7164444b536ea	dispatch	01a2f9db13ea70ff89604c4d4966f935	pending	delivering	dispatch.delivering.attempt	attempt 1 of 1 by f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488214.1777875	{}
01a2f9db14aa772e839fd2bae452d863	dispatch	01a2f9db13ce70afae17ba78a334b663	delivering	delivered	dispatch.delivered.transport_ok	the receiver accepted it	[]	system	f71390e6:cd44d366	1799488214.1862185	{}
01a2f9db14bc728aa922e12ef8c347e4	dispatch	01a2f9db13ea70ff89604c4d4966f935	delivering	dead_letter	dispatch.dead_letter.max_attempts	exit code 1	[]	system	f71390e6:cd44d366	1799488214.2045047	{}
01a2f9db14c77656a33c9a3f91d70a75	schedule_run	ab271321-72ed-494c-b69b-faa5cfef3410	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488214.215314	{}
01a2f9db15057713a864a16ae05b058d	schedule_run	ab271321-72ed-494c-b69b-faa5cfef3410	running	retry_wait	run.retry_wait.backoff	failure 1 of 3 (exit code 1): next attempt in 0.0 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	system	task_worker	1799488214.2777104	{}
01a2f9db152d7507b495033bbf8aa8c4	schedule_run	ab271321-72ed-494c-b69b-faa5cfef3410	retry_wait	queued	run.queued.retry_due	backoff elapsed	[]	system	task_worker	1799488214.3176227	{}
01a2f9db155a75d69f84d04e5ef3fc1d	schedule_run	ab271321-72ed-494c-b69b-faa5cfef3410	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488214.3626394	{}
01a2f9db155a75d69f84d04f77973624	schedule_run	1f9f1a27-c772-4368-ba97-713485e020cf	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488214.3627214	{}
01a2f9db15b276d8849211140dcf152b	schedule_run	85fa24c5-28da-4b81-96a4-539c4a07376a	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488214.4508803	{}
01a2f9db15cf74d6a4e2182f150077c0	schedule_run	ab271321-72ed-494c-b69b-faa5cfef3410	running	retry_wait	run.retry_wait.backoff	failure 2 of 3 (exit code 1): next attempt in 0.0 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	system	task_worker	1799488214.4791594	{}
01a2f9db164a707dac1071b32d7dd92c	schedule_run	1f9f1a27-c772-4368-ba97-713485e020cf	running	timed_out	run.timed_out.deadline	the task took longer than its 0.1 s	[]	system	task_worker	1799488214.6020632	{}
01a2f9db167d72459aec2f4d65fc3acf	schedule_run	ab271321-72ed-494c-b69b-faa5cfef3410	retry_wait	queued	run.queued.retry_due	backoff elapsed	[]	system	task_worker	1799488214.6538534	{}
01a2f9db1692744295802ae271eecc31	schedule_run	85fa24c5-28da-4b81-96a4-539c4a07376a	running	failed	run.failed.contract_unmet	exit code 0, but the contract is not met: the check "false" ended with exit code 1	[{"kind": "leasehold_grounds", "leasehold_grounds": {"unmet": {"check": {"name": "\\"false\\"", "timeout": 60.0, "end": {"failed": 1}}}}}]	system	task_worker	1799488214.6742096	{}
01a2f9db16cd7484b50956b9eeee0510	schedule_run	ab271321-72ed-494c-b69b-faa5cfef3410	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488214.7332735	{}
01a2f9db172b758195af4a0eb28b8937	schedule_run	ab271321-72ed-494c-b69b-faa5cfef3410	running	failed	run.failed.exit_nonzero	exit code 1	[]	system	task_worker	1799488214.827888	{}
01a2f9db174b765c92ac0a8220827119	schedule_run	74aded7f-079c-422d-bff6-fd93b0ba3744	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488214.8593938	{}
01a2f9db183f70cca12ab0cf42d0168f	schedule_run	5c0a3785-aeca-4153-b604-82efd2659443	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488215.1034608	{}
01a2f9db185e71f091198105c291db9d	schedule_run	74aded7f-079c-422d-bff6-fd93b0ba3744	running	failed	run.failed.exit_nonzero	step 2: exit code 1	[]	system	task_worker	1799488215.1340961	{}
01a2f9db198e742b9da164c8eac74949	schedule_run	c5ff7f56-7819-451d-8988-ee7b71df0937	queued	skipped	run.skipped.expired	expired before it started	[]	system	task_worker	1799488215.438739	{}
01a2f9db19f77543b78fc0aa5d5442e8	schedule_run	5c0a3785-aeca-4153-b604-82efd2659443	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488215.5433164	{}
01a2f9db1ac2775cb07ded37286b8b16	schedule_run	63429c71-c0fb-4b7a-b593-021fcbc3cd9d	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488215.7465153	{}
01a2f9db1ca97438b5a5a8e4ba95faa1	schedule_run	dd53719f-b6f9-4308-bbab-27d6f42aa083	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488216.2337391	{}
01a2f9db1ea2777a843b28cdc1da4524	schedule_run	00559a2a-ab43-4048-bc50-80c8ff415c9d	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488216.7380657	{}
01a2f9db1ea2777a843b28ced1067a70	schedule_run	669ec7e1-0bc0-43f9-bd49-ca2e439ffcdc	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488216.7381516	{}
01a2f9db1f137298a907579bcd199640	schedule_run	00559a2a-ab43-4048-bc50-80c8ff415c9d	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488216.851968	{}
01a2f9db1f1d7295b932886031eb3201	schedule_run	669ec7e1-0bc0-43f9-bd49-ca2e439ffcdc	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488216.8618212	{}
01a2f9db21957049b4734a4d326074a1	schedule_run	63429c71-c0fb-4b7a-b593-021fcbc3cd9d	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488217.4936783	{}
01a2f9db2213761787afeb181e8f7e53	schedule_run	dd53719f-b6f9-4308-bbab-27d6f42aa083	running	failed	run.failed.exit_nonzero	exit code 1	[]	system	task_worker	1799488217.6194901	{}
01a2f9db234a75f79909612e7b42980c	schedule_run	fff7ab1b-1a8e-4e74-ab87-375f05e6685e	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488217.9307756	{}
01a2f9db2819746284d9b005afe5f949	schedule_run	fff7ab1b-1a8e-4e74-ab87-375f05e6685e	running	completed	run.completed.ok	task execution completed	[{"kind": "leasehold_grounds", "leasehold_grounds": {"tests": {"commit": "2e9980f653ee17e13e1eb50d426e4bcb4d2c181b", "old_tests": "unchanged", "new_tests": "none", "planted_test": "not_known", "changed_tests": [], "shared_files": [], "old_failure": null, "old_output": [], "is_base_red": false, "uncertainty": null}}}]	system	task_worker	1799488219.1610193	{}
01a2f9db28ca75df80d15868524c37a9	schedule_run	3b140ba6-c4bb-456a-a4f3-9d8410291a50	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488219.3382692	{}
01a2f9db2c3b7375b0cccdac3df2b829	schedule_run	3b140ba6-c4bb-456a-a4f3-9d8410291a50	running	completed	run.completed.ok	merged into leasehold-merged/main; check passed	[]	system	task_worker	1799488220.2194285	{}
01a2f9db34167631afe59b6cb0356402	schedule_run	c2c84c86-6365-4060-a70f-f020c983ec1e	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488222.2305083	{}
01a2f9db3ae474aca5e65af5b9d304d4	schedule_run	c2c84c86-6365-4060-a70f-f020c983ec1e	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488223.9721627	{}
01a2f9db3c607599ab43eec62be45a38	schedule_run	cdbed2e9-6a19-4f82-a562-cccb2b601fe1	queued	cancelled	run.cancelled.orchestrator	task application cancelled before lease	[]	operator	user-a@host-a	1799488224.3523238	{}
01a2f9db5a1f77bbabfe8c8b945530f0	schedule_run	9b7d1931-0c95-4ffa-b8c5-dbdae4412414	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488231.967993	{}
01a2f9db5a8d70559cb0089bc49da2d3	schedule_run	9b7d1931-0c95-4ffa-b8c5-dbdae4412414	running	failed	run.failed.exit_nonzero	exit code -9	[{"kind": "leasehold_grounds", "leasehold_grounds": {"out_of_memory": "possible"}}]	system	task_worker	1799488232.077892	{}
01a2f9db5bb476acbd45e77b9f90ff32	schedule_run	5ea6ce39-70b8-443f-bdf9-0dd600be5f6f	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488232.3728907	{}
01a2f9db5be572659b3284e89722c290	schedule_run	5ea6ce39-70b8-443f-bdf9-0dd600be5f6f	running	retry_wait	run.retry_wait.backoff	failure 1 of 2 (exit code 1): next attempt in 15302497.9 s	[{"kind": "leasehold_grounds", "leasehold_grounds": {"failure": "exit code 1"}}]	system	task_worker	1799488232.4218574	{}
01a2f9db6299712495b1c30e12ed7bf6	schedule_run	aca9dbda-1b5b-445d-9b2c-48fc33519454	queued	cancelled	run.cancelled.orchestrator	withdrawn, since it was ticked in its list	[]	operator	user-a@host-a	1799488234.1380928	{}
01a2f9db6491766c9802f1286c34d651	schedule_run	c535fd67-e91e-4751-8b80-bb71c93a0a10	queued	running	run.started.ok	claimed by host worker f71390e6:cd44d366	[]	system	f71390e6:cd44d366	1799488234.6419144	{}
01a2f9db653b74dd8dc6dd6c0a983b23	schedule_run	36a70eda-fa88-4bb0-b07e-cc3d8fff06b6	queued	waiting_dependency	run.waiting_dependency.not_before	waiting for its start time	[]	operator	user-a@host-a	1799488234.8106403	{}
01a2f9db66b876f68c205847893e43d5	schedule_run	03a712ab-c441-4665-8f35-c144d2f5a386	queued	waiting_dependency	run.waiting_dependency.tasks	waiting for its dependencies	[]	operator	user-a@host-a	1799488235.1915703	{}
\.


--
-- Data for Name: workers; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.workers (worker_id, advertised_capabilities, execution_targets, last_heartbeat_at, leased_run_id) FROM stdin;
f71390e6:cd44d366	["leasehold", "leasehold:formats", "leasehold:batches", "leasehold:billed", "leasehold:check-only", "leasehold:rejected", "leasehold:option:base_tip", "leasehold:option:check_env", "leasehold:option:check_paths", "leasehold:option:cpus", "leasehold:option:has_max_failures", "leasehold:option:isolate", "leasehold:option:li_branch", "leasehold:option:mem", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:metric", "leasehold:option:min_isolation", "leasehold:option:network", "leasehold:option:new_session", "leasehold:option:no_prepare", "leasehold:option:on_host", "leasehold:option:output_file", "leasehold:option:parallel_checks", "leasehold:option:prove", "leasehold:option:repair", "leasehold:option:resumes", "leasehold:option:source", "leasehold:option:squash", "leasehold:option:stack", "leasehold:option:stagger", "leasehold:option:stop_unchanged", "leasehold:option:trust_values", "leasehold:option:update_base", "leasehold:option:use_reserve", "leasehold:option:isolate=strict", "leasehold:on:host-a", "leasehold:capacity:cpus:2", "leasehold:capacity:mem:24102", "leasehold:agents", "leasehold:worktrees", "leasehold:quotas", "leasehold:extends", "leasehold:studio:f71390e6", "leasehold:host:f71390e6"]	["host"]	1799488211.8531542	\N
\.


--
-- Name: leasehold_events_number_seq; Type: SEQUENCE SET; Schema: public; Owner: -
--

SELECT pg_catalog.setval('public.leasehold_events_number_seq', 90, true);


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


