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
000-leasehold-0.2	2026-12-31 16:42:15.397567
\.


--
-- Data for Name: dispatch_outbox; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.dispatch_outbox (id, kind, deliver_to, payload, dedup_key, status, attempt, max_attempts, next_attempt_at, ack_required, ack_token, session_id, schedule_run_id, last_error, created_at, expires_at, updated_at) FROM stdin;
01a2ccfb1d0576fe847d0f30dc01263e	leasehold.task_ended	command:tell	{"type": "leasehold.task_ended", "event": "01a2ccfb1d0576fe847d0f30dc01263e", "timestamp": "2026-12-31T16:42:18.757Z", "data": {"task_id": "fa46f52f-ec27-4143-8dca-40f9b3e74e0d", "kind": "command", "status": "failed", "reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "created_at": 1798735338.584637, "ended_at": 1798735338.7578592, "run_id": "fa46f52f-ec27-4143-8dca-40f9b3e74e0d", "name": null, "needs_attention": true, "branch": null, "diffstat": null}, "title": "Task fa46f52f failed", "text": "Task fa46f52f failed after 81 ms: exit code 7."}	leasehold.task_ended:fa46f52f-ec27-4143-8dca-40f9b3e74e0d	delivered	1	12	11798735353.905586	0	\N	\N	fa46f52f-ec27-4143-8dca-40f9b3e74e0d	\N	1798735338.7578592	\N	1798735339.009303
01a2ccfb1d1f77f2a8bf596839c186ac	leasehold.task_ended	command:false	{"type": "leasehold.task_ended", "event": "01a2ccfb1d1f77f2a8bf596839c186ac", "timestamp": "2026-12-31T16:42:18.783Z", "data": {"task_id": "01f2cbf2-9802-4f65-82bd-b69c648931b5", "kind": "command", "status": "completed", "reason_code": "run.completed.ok", "exit_code": 0, "attempts": 1, "created_at": 1798735338.676566, "ended_at": 1798735338.7839627, "run_id": "01f2cbf2-9802-4f65-82bd-b69c648931b5", "name": null, "needs_attention": false, "branch": null, "diffstat": null}, "title": "Task 01f2cbf2 completed", "text": "Task 01f2cbf2 completed in 26 ms."}	leasehold.task_ended:01f2cbf2-9802-4f65-82bd-b69c648931b5	dead_letter	1	1	11798735353.91187	0	\N	\N	01f2cbf2-9802-4f65-82bd-b69c648931b5	exit code 1	1798735338.7839627	\N	1798735339.0055087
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
246729f3-8c04-416e-8cb3-9f23deece3dd	1	1798735340.3623528	claude	894c178f-0ef8-4ab0-9469-a923df4fdecc	The work is done.\n\n- first finding\n- second finding	[]	\N	0
\.


--
-- Data for Name: leasehold_attempts; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_attempts (task_id, attempt, owner, ended_at, ended_by, exit_code, signal, core_dumped, user_seconds, system_seconds, max_rss_kib, leftovers, input_tokens, output_tokens, cost_usd) FROM stdin;
f43376b7-3486-4018-9da9-a45ac6a05476	1	4f17f0a5:5618ecd5	1798735338.257215	task	0	\N	0	0.001632	0	8280	0	\N	\N	\N
480ee07b-7365-43e7-b84b-d8afb92ef091	1	4f17f0a5:5618ecd5	1798735338.4374204	task	0	\N	0	0	0.001746	8056	0	\N	\N	\N
2f5c4322-f78a-4032-b7bc-ec0aeb893922	1	4f17f0a5:5618ecd5	1798735338.5298095	task	0	\N	0	0.001708	0	7984	0	\N	\N	\N
fa46f52f-ec27-4143-8dca-40f9b3e74e0d	1	4f17f0a5:5618ecd5	1798735338.7578592	task	7	\N	0	0.001948	0	7920	0	\N	\N	\N
01f2cbf2-9802-4f65-82bd-b69c648931b5	1	4f17f0a5:5618ecd5	1798735338.7839627	task	0	\N	0	0.001966	0	7924	0	\N	\N	\N
975bdb6b-1249-4e90-9e54-48882590a4f3	1	4f17f0a5:5618ecd5	1798735338.913042	task	\N	9	0	0	0.002428	7920	0	\N	\N	\N
31bc4db0-c526-4ab8-8081-40837038cde0	1	4f17f0a5:5618ecd5	1798735339.087111	task	1	\N	0	0.002472	0	7924	0	\N	\N	\N
bffe7ec9-49a0-42d6-b613-f1407f708d13	1	4f17f0a5:5618ecd5	1798735339.3105547	timeout	\N	15	0	0.003524	0	7924	1	\N	\N	\N
31bc4db0-c526-4ab8-8081-40837038cde0	2	4f17f0a5:5618ecd5	1798735339.3724556	task	1	\N	0	0.001815	0	7884	0	\N	\N	\N
f1b0369f-9484-47b4-b75d-7f5356863652	1	4f17f0a5:5618ecd5	1798735339.4096076	task	0	\N	0	0.004356	0.009971	38320	0	\N	\N	\N
31bc4db0-c526-4ab8-8081-40837038cde0	3	4f17f0a5:5618ecd5	1798735339.847975	task	1	\N	0	0	0.00201	7924	0	\N	\N	\N
29f32468-d906-4d16-b94f-dd2bddf65fcf	1	4f17f0a5:5618ecd5	1798735340.1126034	task	1	\N	0	0.009762	0.011944	35840	0	\N	\N	\N
246729f3-8c04-416e-8cb3-9f23deece3dd	1	4f17f0a5:5618ecd5	1798735340.406565	task	0	\N	0	0.013596	0.007451	8200	0	3000	300	0.018
d3fdcbf6-0c97-4cca-9c33-ec3d4036462e	1	4f17f0a5:5618ecd5	1798735341.4286487	task	0	\N	0	0.001941	0	8200	0	\N	\N	\N
f4a9c6eb-5b59-49dc-a502-55a8fd2268d6	1	4f17f0a5:5618ecd5	1798735341.4370983	task	0	\N	0	0	0.002328	8200	0	\N	\N	\N
f04cb263-7013-4e00-8549-4a69c885fbcb	1	4f17f0a5:5618ecd5	1798735342.3346128	task	0	\N	0	0.079633	0.040857	36588	0	\N	\N	\N
a0d866f9-70f4-4455-971f-b7643b2e3a91	1	4f17f0a5:5618ecd5	1798735342.3496592	task	1	\N	0	0.023213	0.034011	34172	0	\N	\N	\N
53ba29de-12cf-4097-a992-9486208c997f	1	4f17f0a5:5618ecd5	1798735346.495908	task	\N	9	0	0.002603	0	7884	0	\N	\N	\N
a9a7442e-513f-4fc0-8ec0-b4e80d5017ee	1	4f17f0a5:5618ecd5	1798735347.0594885	task	1	\N	0	0	0.002555	7880	0	\N	\N	\N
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
ba05a048-4543-4138-a4bb-af48fc13b96c	1	d3fdcbf6-0c97-4cca-9c33-ec3d4036462e	completed	["1"]
ba05a048-4543-4138-a4bb-af48fc13b96c	2	f4a9c6eb-5b59-49dc-a502-55a8fd2268d6	completed	["2"]
f01562a6-f109-44e0-9f0f-bf15aff27b93	1	509136ab-4094-4516-83d3-949478aaba8e	queued	["1"]
f01562a6-f109-44e0-9f0f-bf15aff27b93	2	c95faf2c-fb37-4fb7-8c8a-2a73c7f7545f	queued	["2"]
\.


--
-- Data for Name: leasehold_batches; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_batches (id, name, description, column_names, created_at, limit_name, max_parallel, halt_after, old_failures, is_halted, notify, reopened, ended_at, ended_as, submitter) FROM stdin;
ba05a048-4543-4138-a4bb-af48fc13b96c	sweep	echo acc 0.{n}	["n"]	1798735341.1128125	\N	\N	\N	0	0	\N	0	1798735341.5176215	completed	user-a@host-a
f01562a6-f109-44e0-9f0f-bf15aff27b93	pending	echo acc 0.{n}	["n"]	1798735349.4612885	batch:pending:f01562a6	1	\N	0	0	\N	0	\N	\N	user-a@host-a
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
246729f3-8c04-416e-8cb3-9f23deece3dd	894c178f-0ef8-4ab0-9469-a923df4fdecc	4f17f0a5	/fixture	3000	300	0.018
\.


--
-- Data for Name: leasehold_dependencies; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_dependencies (task_id, after_id, must_complete, ended_as) FROM stdin;
55c455bd-cacf-4ceb-89d1-149f18fd2d34	e88f361c-e0f2-4f88-a0ba-6f47f8b3f1e0	1	\N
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
1	1253	1798735336.0823493	28daf281-3a1a-4da9-813c-63b6f210aed2	queued	\N
2	1255	1798735336.2147472	28daf281-3a1a-4da9-813c-63b6f210aed2	\N	01a2ccfb131674ad9a86343499383356
3	1256	1798735336.3319566	28daf281-3a1a-4da9-813c-63b6f210aed2	\N	01a2ccfb138b7194a80cde65accd48d5
4	1263	1798735338.1432574	f43376b7-3486-4018-9da9-a45ac6a05476	queued	\N
5	1264	1798735338.221341	f43376b7-3486-4018-9da9-a45ac6a05476	\N	01a2ccfb1aed766a813106dc5bfbfe06
6	1265	1798735338.257215	f43376b7-3486-4018-9da9-a45ac6a05476	\N	01a2ccfb1b1172d7b39254d02bb48a3c
7	1266	1798735338.2970877	480ee07b-7365-43e7-b84b-d8afb92ef091	queued	\N
8	1267	1798735338.38598	480ee07b-7365-43e7-b84b-d8afb92ef091	\N	01a2ccfb1b9177f49af12ef92af2b3ec
9	1268	1798735338.4176023	2f5c4322-f78a-4032-b7bc-ec0aeb893922	queued	\N
10	1269	1798735338.4374204	480ee07b-7365-43e7-b84b-d8afb92ef091	\N	01a2ccfb1bc57598b0e838f39e984726
11	1270	1798735338.4906864	2f5c4322-f78a-4032-b7bc-ec0aeb893922	\N	01a2ccfb1bfa76f887c4c8d9b903fc97
12	1271	1798735338.5298095	2f5c4322-f78a-4032-b7bc-ec0aeb893922	\N	01a2ccfb1c2174e79ee4ea063b217dce
13	1272	1798735338.584637	fa46f52f-ec27-4143-8dca-40f9b3e74e0d	queued	\N
14	1273	1798735338.6763508	fa46f52f-ec27-4143-8dca-40f9b3e74e0d	\N	01a2ccfb1cb475ab82599251ba66bed4
15	1274	1798735338.676566	01f2cbf2-9802-4f65-82bd-b69c648931b5	queued	\N
16	1276	1798735338.7575028	01f2cbf2-9802-4f65-82bd-b69c648931b5	\N	01a2ccfb1d0576fe847d0f2ffd3b6fa0
17	1276	1798735338.7555583	975bdb6b-1249-4e90-9e54-48882590a4f3	queued	\N
18	1277	1798735338.7578592	fa46f52f-ec27-4143-8dca-40f9b3e74e0d	\N	01a2ccfb1d0576fe847d0f30dc01263e
19	1278	1798735338.8038735	975bdb6b-1249-4e90-9e54-48882590a4f3	\N	01a2ccfb1d337042b9101eeade6cf34c
20	1279	1798735338.7839627	01f2cbf2-9802-4f65-82bd-b69c648931b5	\N	01a2ccfb1d1f77f2a8bf596839c186ac
21	1280	1798735338.8893905	31bc4db0-c526-4ab8-8081-40837038cde0	queued	\N
22	1282	1798735338.913042	975bdb6b-1249-4e90-9e54-48882590a4f3	\N	01a2ccfb1da1732092d006f78300ff4e
23	1284	1798735339.0355582	31bc4db0-c526-4ab8-8081-40837038cde0	\N	01a2ccfb1e1b723db7b052a618e52118
24	1285	1798735339.0739672	bffe7ec9-49a0-42d6-b613-f1407f708d13	queued	\N
25	1286	1798735339.087111	31bc4db0-c526-4ab8-8081-40837038cde0	\N	01a2ccfb1e4f73c5ba1cfa7daccd5858
26	1287	1798735339.1537678	bffe7ec9-49a0-42d6-b613-f1407f708d13	\N	01a2ccfb1e9171edb19f7bd40e925a40
27	1288	1798735339.1764686	f1b0369f-9484-47b4-b75d-7f5356863652	queued	\N
28	1289	1798735339.2050006	31bc4db0-c526-4ab8-8081-40837038cde0	\N	01a2ccfb1ec57088ad499e889b5ac45a
29	1290	1798735339.2668514	31bc4db0-c526-4ab8-8081-40837038cde0	\N	01a2ccfb1f0273cebc76cc8b850ebf61
30	1290	1798735339.2669356	f1b0369f-9484-47b4-b75d-7f5356863652	\N	01a2ccfb1f0273cebc76cc8c5490a8a3
31	1291	1798735339.2681437	c4468a2a-58c7-479c-b209-7d0410d7c1ac	queued	\N
32	1292	1798735339.3105547	bffe7ec9-49a0-42d6-b613-f1407f708d13	\N	01a2ccfb1f2e73489edc73ffbe2b3727
33	1294	1798735339.3724556	31bc4db0-c526-4ab8-8081-40837038cde0	\N	01a2ccfb1f6c7732b0e26d46b351c657
34	1295	1798735339.4223096	e8be2837-6789-478a-91f7-6958b33f98c2	queued	\N
35	1296	1798735339.4096076	f1b0369f-9484-47b4-b75d-7f5356863652	\N	01a2ccfb1f917583888222d5a04b2346
36	1297	1798735339.6937976	31bc4db0-c526-4ab8-8081-40837038cde0	\N	01a2ccfb20ae71cbbd576bcd64da83fe
37	1299	1798735339.783747	31bc4db0-c526-4ab8-8081-40837038cde0	\N	01a2ccfb21077342b9a4a74cadf1d390
38	1299	1798735339.7713034	29f32468-d906-4d16-b94f-dd2bddf65fcf	queued	\N
39	1300	1798735339.8422494	29f32468-d906-4d16-b94f-dd2bddf65fcf	\N	01a2ccfb21427542b54eb5b6ab02a5a2
40	1301	1798735339.847975	31bc4db0-c526-4ab8-8081-40837038cde0	\N	01a2ccfb214775fa9798a3416cd21695
41	1304	1798735339.983701	246729f3-8c04-416e-8cb3-9f23deece3dd	queued	\N
42	1306	1798735340.0223253	246729f3-8c04-416e-8cb3-9f23deece3dd	\N	01a2ccfb21f6754d95bd6499536cd8fa
43	1308	1798735340.1126034	29f32468-d906-4d16-b94f-dd2bddf65fcf	\N	01a2ccfb225075eaa51484dd4d7bc91b
44	1309	1798735340.3135288	c4468a2a-58c7-479c-b209-7d0410d7c1ac	\N	01a2ccfb23197044b9afdc519735da93
45	1310	1798735340.406565	246729f3-8c04-416e-8cb3-9f23deece3dd	\N	01a2ccfb2376725dba56281d30b8ed78
46	1311	1798735340.4934385	f04cb263-7013-4e00-8549-4a69c885fbcb	queued	\N
47	1312	1798735340.5541766	f04cb263-7013-4e00-8549-4a69c885fbcb	\N	01a2ccfb240a7362a3b3a5e45529d034
48	1314	1798735340.857441	a0d866f9-70f4-4455-971f-b7643b2e3a91	queued	\N
49	1315	1798735340.9249609	a0d866f9-70f4-4455-971f-b7643b2e3a91	\N	01a2ccfb257c76a289c5b189f7e2d1d1
50	1316	1798735341.1128125	d3fdcbf6-0c97-4cca-9c33-ec3d4036462e	queued	\N
51	1316	1798735341.1128125	f4a9c6eb-5b59-49dc-a502-55a8fd2268d6	queued	\N
52	1318	1798735341.3182108	d3fdcbf6-0c97-4cca-9c33-ec3d4036462e	\N	01a2ccfb2706717a94d7e1d1e80b5caa
53	1318	1798735341.3182938	f4a9c6eb-5b59-49dc-a502-55a8fd2268d6	\N	01a2ccfb2706717a94d7e1d2770a3c9a
54	1319	1798735341.4286487	d3fdcbf6-0c97-4cca-9c33-ec3d4036462e	\N	01a2ccfb2774705487ed3c6af4886127
55	1320	1798735341.4370983	f4a9c6eb-5b59-49dc-a502-55a8fd2268d6	\N	01a2ccfb277d75d0bc6d854e4bf349d1
56	1323	1798735341.9670966	e8be2837-6789-478a-91f7-6958b33f98c2	\N	01a2ccfb298f7715921ad38f46109c09
57	1326	1798735342.3346128	f04cb263-7013-4e00-8549-4a69c885fbcb	\N	01a2ccfb2afe70bb9314c7aa76a863a1
58	1327	1798735342.3496592	a0d866f9-70f4-4455-971f-b7643b2e3a91	\N	01a2ccfb2b0d732f8a96a9c028f39747
59	1329	1798735346.314183	53ba29de-12cf-4097-a992-9486208c997f	queued	\N
60	1330	1798735346.4120884	53ba29de-12cf-4097-a992-9486208c997f	\N	01a2ccfb3aec76298c1e3d946e145ea6
61	1331	1798735346.495908	53ba29de-12cf-4097-a992-9486208c997f	\N	01a2ccfb3b3f7032a01c0b8df1c93ac6
62	1332	1798735346.9033196	a9a7442e-513f-4fc0-8ec0-b4e80d5017ee	queued	\N
63	1333	1798735346.9933681	a9a7442e-513f-4fc0-8ec0-b4e80d5017ee	\N	01a2ccfb3d317278b79a9518fa3e5aa0
64	1334	1798735347.0594885	a9a7442e-513f-4fc0-8ec0-b4e80d5017ee	\N	01a2ccfb3d73765c9b40fc50c82ddb73
65	1335	1798735347.3764699	f5c27462-8b97-4b54-b162-6373caf038c4	queued	\N
66	1336	1798735347.4320116	f5c27462-8b97-4b54-b162-6373caf038c4	\N	01a2ccfb3ee871378bda641f0babf4cd
67	1337	1798735347.5420372	e3a3633d-896c-4c8f-8d03-29c2646a9e0b	queued	\N
68	1337	1798735347.5420372	e3a3633d-896c-4c8f-8d03-29c2646a9e0b	\N	01a2ccfb3f5673d39fcbf0d5b7e94acc
69	1338	1798735347.625282	8ca79274-0bdf-45a9-b213-19a59a7a36e6	queued	\N
70	1339	1798735347.749022	5ccdb3d7-c0e2-4cb9-833f-4a28969aaa23	queued	\N
71	1340	1798735347.8263433	e88f361c-e0f2-4f88-a0ba-6f47f8b3f1e0	queued	\N
72	1341	1798735347.9841158	55c455bd-cacf-4ceb-89d1-149f18fd2d34	queued	\N
73	1341	1798735347.9841158	55c455bd-cacf-4ceb-89d1-149f18fd2d34	\N	01a2ccfb411077cb9cb9f2c714c3d3b1
74	1344	1798735348.9387283	dca241db-c47d-4b08-b118-c55072a94556	queued	\N
75	1345	1798735349.353765	9fc9e899-3876-4eb8-b0f4-d716a105f834	queued	\N
76	1346	1798735349.4612885	509136ab-4094-4516-83d3-949478aaba8e	queued	\N
77	1346	1798735349.4612885	c95faf2c-fb37-4fb7-8c8a-2a73c7f7545f	queued	\N
\.


--
-- Data for Name: leasehold_keys; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_keys (key, payload_hash, task_id, created_at) FROM stdin;
gone:1	1d36b34a046fa389714a23006eb24618998ee91d857642d995a1d771445919ec	28daf281-3a1a-4da9-813c-63b6f210aed2	1798735336.0823493
nightly:1	522bc436ddaf7d56839b145a7355c5ac8d4b2dbaf69b73211d3579d20b016153	f43376b7-3486-4018-9da9-a45ac6a05476	1798735338.1432574
\.


--
-- Data for Name: leasehold_limits; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_limits (name, slots, closed_until, reason) FROM stdin;
account	1	\N	\N
claude	\N	\N	\N
merge:main:fca7c82b	1	\N	\N
batch:pending:f01562a6	1	\N	\N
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
store_id	e01a5cc85faa4aad917ce5ccfb83c46d
created_at	1798735335
\.


--
-- Data for Name: leasehold_migrations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_migrations (version, run_on) FROM stdin;
20261217000001	2026-12-31 16:42:15.397567
20261217000002	2026-12-31 16:42:15.397567
20261217000003	2026-12-31 16:42:15.397567
20261223000004	2026-12-31 16:42:15.397567
20261223000005	2026-12-31 16:42:15.397567
20261224000006	2026-12-31 16:42:15.397567
20261225000007	2026-12-31 16:42:15.397567
20261225000008	2026-12-31 16:42:15.397567
20261225000009	2026-12-31 16:42:15.397567
20261226000010	2026-12-31 16:42:15.397567
20261226000011	2026-12-31 16:42:15.397567
20261226000012	2026-12-31 16:42:15.397567
20261226000013	2026-12-31 16:42:15.397567
20261226000014	2026-12-31 16:42:15.397567
20261226000015	2026-12-31 16:42:15.397567
20261226000016	2026-12-31 16:42:15.397567
20261226000017	2026-12-31 16:42:15.397567
20261227000018	2026-12-31 16:42:15.397567
20261230000019	2026-12-31 16:42:15.397567
20261230000020	2026-12-31 16:42:15.397567
20261231000021	2026-12-31 16:42:15.397567
20261231000022	2026-12-31 16:42:15.397567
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
f43376b7-3486-4018-9da9-a45ac6a05476	1	host-a	\\x68656c6c6f0a	\\x	\N	\N
246729f3-8c04-416e-8cb3-9f23deece3dd	1	host-a	\\x7b2274797065223a2273797374656d222c2273756274797065223a22696e6974222c22637764223a222f70726f6a656374222c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c226d63705f73657276657273223a5b5d2c226d6f64656c223a22636c617564652d6f7075732d352d36222c227065726d697373696f6e4d6f6465223a226163636570744564697473222c226170694b6579536f75726365223a22414e5448524f5049435f4150495f4b4559222c22636c617564655f636f64655f76657273696f6e223a22322e312e333538227d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f363634393232643236333730222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a22746f6f6c5f757365222c226964223a22746f6f6c755f363634393232643236333730222c226e616d65223a225772697465222c22696e707574223a7b2266696c655f70617468223a22612e747874222c22636f6e74656e74223a2268656c6c6f5c6e227d7d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2266666439356565642d643032312d346337642d396439342d313539653533303530386630222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3234355a227d0a7b2274797065223a2275736572222c226d657373616765223a7b22726f6c65223a2275736572222c22636f6e74656e74223a5b7b22746f6f6c5f7573655f6964223a22746f6f6c755f363634393232643236333730222c2274797065223a22746f6f6c5f726573756c74222c22636f6e74656e74223a2246696c652063726561746564207375636365737366756c6c792061743a20612e747874202866696c652073746174652069732063757272656e7420696e20796f757220636f6e7465787420e28094206e6f206e65656420746f2052656164206974206261636b29227d5d7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2238363139356534362d633332392d346136662d626536312d353734383261316136333233222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3239375a222c22746f6f6c5f7573655f726573756c74223a7b2274797065223a22637265617465222c2266696c6550617468223a22612e747874222c22636f6e74656e74223a2268656c6c6f5c6e222c22737472756374757265645061746368223a5b5d2c226f726967696e616c46696c65223a6e756c6c2c22757365724d6f646966696564223a66616c73657d2c22746f6f6c5f726573756c745f6d657461223a5b7b226964223a22746f6f6c755f363634393232643236333730222c2277726974655f6b696e64223a22637265617465222c227065726d697373696f6e5f6465636973696f6e223a7b226465636973696f6e223a22616363657074222c22736f75726365223a22636f6e666967222c22726561736f6e5f74797065223a226d6f6465227d7d5d7d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f386535373833376566376163222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a22746f6f6c5f757365222c226964223a22746f6f6c755f386535373833376566376163222c226e616d65223a2242617368222c22696e707574223a7b22636f6d6d616e64223a22707974686f6e33202d63205c226f70656e285c5c5c22622e7478745c5c5c222c5c5c5c22775c5c5c22295c22227d7d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2232343234306362622d303439662d343131622d396639322d386533376234323065333032222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3333355a227d0a7b2274797065223a2275736572222c226d657373616765223a7b22726f6c65223a2275736572222c22636f6e74656e74223a5b7b22746f6f6c5f7573655f6964223a22746f6f6c755f386535373833376566376163222c2274797065223a22746f6f6c5f726573756c74222c22636f6e74656e74223a22284261736820636f6d706c657465642077697468206e6f206f757470757429222c2269735f6572726f72223a66616c73657d5d7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2265373230313039372d366637362d346164332d393437632d303130363062366538363766222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3534305a222c22746f6f6c5f7573655f726573756c74223a7b227374646f7574223a22222c22737464657272223a22222c22696e746572727570746564223a66616c73652c226973496d616765223a66616c73652c226e6f4f75747075744578706563746564223a66616c73657d2c22746f6f6c5f726573756c745f6d657461223a5b7b226964223a22746f6f6c755f386535373833376566376163222c227065726d697373696f6e5f6465636973696f6e223a7b226465636973696f6e223a22616363657074222c22736f75726365223a22636f6e666967222c22726561736f6e5f74797065223a2272756c65227d7d5d7d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f313632356434626334643030222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a2274657874222c2274657874223a2254686520776f726b20697320646f6e652e5c6e5c6e2d2066697273742066696e64696e675c6e2d207365636f6e642066696e64696e67227d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2263623961356330392d306237642d343362392d613736332d313964643930376436643238222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3537355a227d0a7b226475726174696f6e5f6170695f6d73223a37322c2273746f705f726561736f6e223a22656e645f7475726e222c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c22746f74616c5f636f73745f757364223a302e3031383030303030303030303030303030322c227573616765223a7b22696e7075745f746f6b656e73223a333030302c2263616368655f6372656174696f6e5f696e7075745f746f6b656e73223a302c2263616368655f726561645f696e7075745f746f6b656e73223a302c226f75747075745f746f6b656e73223a3330302c226f75747075745f746f6b656e735f64657461696c73223a7b227468696e6b696e675f746f6b656e73223a307d2c227365727665725f746f6f6c5f757365223a7b227765625f7365617263685f7265717565737473223a302c227765625f66657463685f7265717565737473223a307d2c22736572766963655f74696572223a227374616e64617264222c2263616368655f6372656174696f6e223a7b22657068656d6572616c5f31685f696e7075745f746f6b656e73223a302c22657068656d6572616c5f356d5f696e7075745f746f6b656e73223a307d2c22696e666572656e63655f67656f223a22222c22697465726174696f6e73223a5b5d2c227370656564223a227374616e64617264222c2266616c6c6261636b5f637265646974223a6e756c6c7d2c226d6f64656c5573616765223a7b22636c617564652d6f7075732d352d36223a7b22696e707574546f6b656e73223a333030302c226f7574707574546f6b656e73223a3330302c22636163686552656164496e707574546f6b656e73223a302c2263616368654372656174696f6e496e707574546f6b656e73223a302c227765625365617263685265717565737473223a302c22636f7374555344223a302e3031383030303030303030303030303030322c22636f6e7465787457696e646f77223a313030303030302c226d61784f7574707574546f6b656e73223a3132383030302c227468696e6b696e67546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c356d496e707574546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c3168496e707574546f6b656e73223a302c2263616e6f6e6963616c4d6f64656c223a22636c617564652d6f7075732d352d36222c2270726f7669646572223a2266697273745061727479222c22636f73744261736973223a226c697374227d7d2c227065726d697373696f6e5f64656e69616c73223a5b5d2c227465726d696e616c5f726561736f6e223a22636f6d706c65746564222c22666173745f6d6f64655f7374617465223a226f6666222c22666173745f6d6f64655f64697361626c65645f726561736f6e223a2273646b5f6f70745f696e5f7265717569726564222c227375626167656e745f7374617473223a7b22737061776e6564223a302c22726571756573746564223a7b226261636b67726f756e64223a302c22666f726567726f756e64223a302c22756e736574223a307d2c22737461727465645f696e5f6261636b67726f756e64223a302c226d61785f6465707468223a302c22737061776e65645f62795f7375626167656e7473223a302c22636f6d706c65746564223a302c226661696c6564223a302c226b696c6c6564223a7b22706172656e74223a302c2275736572223a302c2273797374656d223a307d2c2272656675736564223a7b2264657074685f6c696d6974223a302c22636f6e63757272656e63795f6c696d6974223a302c22627564676574223a307d2c2262795f74797065223a7b7d7d2c227361666574795f73746f7073223a302c2269735f6572726f72223a66616c73652c226e756d5f7475726e73223a332c2273756274797065223a2273756363657373222c226170695f6572726f725f737461747573223a6e756c6c2c22726573756c74223a2254686520776f726b20697320646f6e652e5c6e5c6e2d2066697273742066696e64696e675c6e2d207365636f6e642066696e64696e67222c22747466745f6d73223a3138362c2274797065223a22726573756c74222c226475726174696f6e5f6d73223a3532352c2275756964223a2265333835363337312d326163622d346261332d386536612d656331643033373335613831222c22747466745f73747265616d5f6d73223a3138352c2274696d655f746f5f726571756573745f6d73223a3137342c2266697273745f636f6e74656e745f6672616d655f6d73223a3138352c227175657565645f7475726e5f636f756e74223a302c22726573756c745f696e646578223a302c226d6f64656c5f75736167655f73696e63655f6c6173745f726573756c74223a7b22636c617564652d6f7075732d352d36223a7b22696e707574546f6b656e73223a333030302c226f7574707574546f6b656e73223a3330302c22636163686552656164496e707574546f6b656e73223a302c2263616368654372656174696f6e496e707574546f6b656e73223a302c227765625365617263685265717565737473223a302c22636f7374555344223a302e3031383030303030303030303030303030322c22636f6e7465787457696e646f77223a313030303030302c226d61784f7574707574546f6b656e73223a3132383030302c227468696e6b696e67546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c356d496e707574546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c3168496e707574546f6b656e73223a302c2263616e6f6e6963616c4d6f64656c223a22636c617564652d6f7075732d352d36222c2270726f7669646572223a2266697273745061727479222c22636f73744261736973223a226c697374227d7d2c227772697474656e5f6174223a22323032362d31322d32355430303a30353a31332e3539315a227d0a	\\x	\N	\N
d3fdcbf6-0c97-4cca-9c33-ec3d4036462e	1	host-a	\\x61636320302e310a	\\x	\N	\N
f4a9c6eb-5b59-49dc-a502-55a8fd2268d6	1	host-a	\\x61636320302e320a	\\x	\N	\N
\.


--
-- Data for Name: leasehold_pauses; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_pauses (scope, value, since, source, actor, reason) FROM stdin;
kind	agent	1798735337.1104274	operator	user-a@host-a	\N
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
9fc9e899-3876-4eb8-b0f4-d716a105f834	246729f3-8c04-416e-8cb3-9f23deece3dd
\.


--
-- Data for Name: leasehold_results; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_results (task_id, next_id, merge_limit, merged_tip, discarded_at) FROM stdin;
a0d866f9-70f4-4455-971f-b7643b2e3a91	\N	\N	\N	1798735348.6047127
dca241db-c47d-4b08-b118-c55072a94556	\N	merge:main:fca7c82b	\N	\N
f04cb263-7013-4e00-8549-4a69c885fbcb	dca241db-c47d-4b08-b118-c55072a94556	\N	\N	\N
\.


--
-- Data for Name: leasehold_schedules; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_schedules (name, cron, zone, catch_up, jitter, overlap, task, variables, stdin, created_at, next_at, paused_at, fired_at, last_task_id, note) FROM stdin;
nightly	0 2 * * *	UTC	3600	0	skip	{"spec": {"action_kind": "command", "args": {"action_command": "true"}, "execution_target": "host", "required_capabilities": ["leasehold"], "concurrency_key": null, "library_ref": null, "library_content_hash": null}, "settings": {"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}}, "name": "nightly", "priority": 0, "submitter": "user-a@host-a"}	\N	\N	1798735337.532063	1798768800	1798735337.7452319	\N	\N	\N
\.


--
-- Data for Name: leasehold_steps; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_steps (task_id, step, name, kind, attempt, begun_at, ended_at, exit_code, problem) FROM stdin;
f1b0369f-9484-47b4-b75d-7f5356863652	1001	\N	check	1	1798735339.336775	1798735339.336775	1	the check "false" ended with exit code 1
29f32468-d906-4d16-b94f-dd2bddf65fcf	1	\N	command	1	1798735339.9174764	1798735339.9740143	0	\N
29f32468-d906-4d16-b94f-dd2bddf65fcf	2	\N	command	1	1798735339.9740396	1798735340.0234082	1	\N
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
e3a3633d-896c-4c8f-8d03-29c2646a9e0b	1798735348.2033482	operator	user-a@host-a	\N
\.


--
-- Data for Name: leasehold_task_results; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_task_results (task_id, fields) FROM stdin;
d3fdcbf6-0c97-4cca-9c33-ec3d4036462e	{"acc": 0.1}
f4a9c6eb-5b59-49dc-a502-55a8fd2268d6	{"acc": 0.2}
\.


--
-- Data for Name: leasehold_tasks; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_tasks (task_id, settings, variables, stdin, cancel_requested_at, cancel_source, cancel_actor, lease_expiries, failures, wake_at, expires_at, name, named_at, home, home_until, not_before, not_after, submitter) FROM stdin;
f43376b7-3486-4018-9da9-a45ac6a05476	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
480ee07b-7365-43e7-b84b-d8afb92ef091	{}	\N	\N	\N	\N	\N	0	0	\N	\N	build	1798735338.2970877	\N	\N	\N	\N	user-a@host-a
2f5c4322-f78a-4032-b7bc-ec0aeb893922	{"env": {"COLOUR": "***2f5c4322-f78a-4032-b7bc-ec0aeb893922:08cd8255"}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
fa46f52f-ec27-4143-8dca-40f9b3e74e0d	{"notify": {"to": "command:tell", "attempts": 12}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
01f2cbf2-9802-4f65-82bd-b69c648931b5	{"notify": {"to": "command:false", "attempts": 1}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
975bdb6b-1249-4e90-9e54-48882590a4f3	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
bffe7ec9-49a0-42d6-b613-f1407f708d13	{"timeout": 0.1}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
509136ab-4094-4516-83d3-949478aaba8e	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "f01562a6-f109-44e0-9f0f-bf15aff27b93", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	pending.1	1798735349.4612885	\N	\N	\N	\N	user-a@host-a
f1b0369f-9484-47b4-b75d-7f5356863652	{"contract": {"check": {"argv": ["false"], "timeout": 60.0}}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
c95faf2c-fb37-4fb7-8c8a-2a73c7f7545f	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "f01562a6-f109-44e0-9f0f-bf15aff27b93", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	pending.2	1798735349.4612885	\N	\N	\N	\N	user-a@host-a
e8be2837-6789-478a-91f7-6958b33f98c2	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
29f32468-d906-4d16-b94f-dd2bddf65fcf	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
31bc4db0-c526-4ab8-8081-40837038cde0	{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0}}	\N	\N	\N	\N	\N	0	3	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
246729f3-8c04-416e-8cb3-9f23deece3dd	{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit"}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
c4468a2a-58c7-479c-b209-7d0410d7c1ac	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	1798735340.22427	user-a@host-a
f04cb263-7013-4e00-8549-4a69c885fbcb	{"cwd": "/fixture/shop", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "2110762992fec8b063d7b6b90a2b357bd0990b5b", "name": "main", "has_uncommitted": false}}}	\N	\N	\N	\N	\N	0	0	\N	\N	typo	1798735340.4934385	\N	\N	\N	\N	user-a@host-a
d3fdcbf6-0c97-4cca-9c33-ec3d4036462e	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "ba05a048-4543-4138-a4bb-af48fc13b96c", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	sweep.1	1798735341.1128125	\N	\N	\N	\N	user-a@host-a
f4a9c6eb-5b59-49dc-a502-55a8fd2268d6	{"cwd": "/fixture", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "ba05a048-4543-4138-a4bb-af48fc13b96c", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	sweep.2	1798735341.1128125	\N	\N	\N	\N	user-a@host-a
a0d866f9-70f4-4455-971f-b7643b2e3a91	{"cwd": "/fixture/shop", "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "2110762992fec8b063d7b6b90a2b357bd0990b5b", "name": "main", "has_uncommitted": false}}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	boot-a:fe00:10010655	1798738941.4783142	\N	\N	user-a@host-a
53ba29de-12cf-4097-a992-9486208c997f	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
a9a7442e-513f-4fc0-8ec0-b4e80d5017ee	{"retry": {"max_failures": 2, "base": 25920000.0, "cap": 25920000.0}}	\N	\N	\N	\N	\N	0	1	1819003483.9543657	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
f5c27462-8b97-4b54-b162-6373caf038c4	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
e3a3633d-896c-4c8f-8d03-29c2646a9e0b	{}	\N	\N	\N	\N	\N	0	0	2662648947.4945517	\N	\N	\N	\N	\N	2662648947.4945517	\N	user-a@host-a
8ca79274-0bdf-45a9-b213-19a59a7a36e6	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
5ccdb3d7-c0e2-4cb9-833f-4a28969aaa23	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
e88f361c-e0f2-4f88-a0ba-6f47f8b3f1e0	{"env": {"COLOUR": "***e88f361c-e0f2-4f88-a0ba-6f47f8b3f1e0:31cc0fac"}, "timeout": 3600.0}	{"COLOUR": "blue"}	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
55c455bd-cacf-4ceb-89d1-149f18fd2d34	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
dca241db-c47d-4b08-b118-c55072a94556	{"cwd": "/fixture/shop", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "2110762992fec8b063d7b6b90a2b357bd0990b5b", "name": "main", "has_uncommitted": false}}, "merge": true}	\N	\N	\N	\N	\N	0	0	\N	\N	merge:typo	1798735348.9387283	\N	\N	\N	\N	user-a@host-a
9fc9e899-3876-4eb8-b0f4-d716a105f834	{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"LEASEHOLD_SUBMIT_HOST": "host-a", "PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit", "reply_to": "246729f3-8c04-416e-8cb3-9f23deece3dd"}}	\N	\N	\N	\N	\N	0	0	\N	\N	again	1798735349.353765	\N	\N	\N	\N	user-a@host-a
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
4f17f0a5:5618ecd5	["claude", "command", "workflow"]	["claude", "false", "sh", "sleep", "tell", "true"]	10	boot-a:fe00:10010655	\N	\N	4	\N	host-a	0.7.0	\N	\N	\N	\N
\.


--
-- Data for Name: leasehold_worktrees; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_worktrees (task_id, attempt, tree_id, host_id, host, repository, path, base, base_name, branch, head, is_committed, files, insertions, deletions, state, kept_reason, kept_bytes, updated_at, diff, remote, imported_head, imported_branch, imported_host, imported_to) FROM stdin;
f04cb263-7013-4e00-8549-4a69c885fbcb	1	f04cb263-7013-4e00-8549-4a69c885fbcb	4f17f0a5	host-a	/fixture/shop	/fixture/state/worktrees/f04cb263-a133af55	2110762992fec8b063d7b6b90a2b357bd0990b5b	main	leasehold/typo	ccf26f8636ee0baca974a6836ababf700ab8ec3f	1	1	1	1	removed	\N	\N	1798735342.2759879	{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "README", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/README b/README\\nindex 16984df..41d25f5 100644\\n--- a/README\\n+++ b/README\\n@@ -1 +1 @@\\n-teh\\n+the\\n", "is_truncated": false}	\N	\N	\N	\N	\N
a0d866f9-70f4-4455-971f-b7643b2e3a91	1	a0d866f9-70f4-4455-971f-b7643b2e3a91	4f17f0a5	host-a	/fixture/shop	/fixture/state/worktrees/a0d866f9-d98dee41	2110762992fec8b063d7b6b90a2b357bd0990b5b	main	leasehold/a0d866f9	3e2968ca4e954a57b0416fd1427475cb3bd374ef	1	1	0	0	removed	\N	\N	1798735342.5588553	{"stat": {"files": 1, "insertions": 0, "deletions": 0}, "files": [{"path": "broken", "old_path": null, "insertions": 0, "deletions": 0}], "patch": "diff --git a/broken b/broken\\nnew file mode 100644\\nindex 0000000..e69de29\\n", "is_truncated": false}	\N	\N	\N	\N	\N
\.


--
-- Data for Name: schedule_runs; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.schedule_runs (id, schedule_id, invocation_id, trigger_context, action_kind, action_args, status, exit_code, chain_parent_id, chain_depth, fired_at, ended_at, error_detail, created_at, updated_at, status_reason_code, status_reason_summary, status_evidence_refs, queued_at, leased_by, lease_expires_at, concurrency_key, lease_attempts, required_capabilities, execution_target, library_ref, library_content_hash) FROM stdin;
f43376b7-3486-4018-9da9-a45ac6a05476	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo hello"]}	completed	0	\N	0	1798735338.1432574	1798735338.257215	\N	1798735338.1432574	1798735338.257215	run.completed.ok	task execution completed	[]	11798735338.143257	4f17f0a5:5618ecd5	1798735348.230622	\N	1	["leasehold"]	host	\N	\N
480ee07b-7365-43e7-b84b-d8afb92ef091	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1798735338.2970877	1798735338.4374204	\N	1798735338.2970877	1798735338.4374204	run.completed.ok	task execution completed	[]	11798735338.297089	4f17f0a5:5618ecd5	1798735348.405809	\N	1	["limit:account"]	host	\N	\N
2f5c4322-f78a-4032-b7bc-ec0aeb893922	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1798735338.4176023	1798735338.5298095	\N	1798735338.4176023	1798735338.5298095	run.completed.ok	task execution completed	[]	11798735338.417603	4f17f0a5:5618ecd5	1798735348.495723	\N	1	["leasehold"]	host	\N	\N
fa46f52f-ec27-4143-8dca-40f9b3e74e0d	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "exit 7"]}	failed	7	\N	0	1798735338.584637	1798735338.7578592	exit code 7	1798735338.584637	1798735338.7578592	run.failed.exit_nonzero	exit code 7	[]	11798735338.584637	4f17f0a5:5618ecd5	1798735348.682999	\N	1	["leasehold"]	host	\N	\N
01f2cbf2-9802-4f65-82bd-b69c648931b5	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1798735338.676566	1798735338.7839627	\N	1798735338.676566	1798735338.7839627	run.completed.ok	task execution completed	[]	11798735338.676565	4f17f0a5:5618ecd5	1798735348.762564	\N	1	["leasehold"]	host	\N	\N
975bdb6b-1249-4e90-9e54-48882590a4f3	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}	failed	-9	\N	0	1798735338.7555583	1798735338.913042	exit code -9	1798735338.7555583	1798735338.913042	run.failed.exit_nonzero	exit code -9	[]	11798735338.755558	4f17f0a5:5618ecd5	1798735348.837951	\N	1	["leasehold"]	host	\N	\N
bffe7ec9-49a0-42d6-b613-f1407f708d13	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "sleep 60"]}	timed_out	\N	\N	0	1798735339.0739672	1798735339.3105547	\N	1798735339.0739672	1798735339.3105547	run.timed_out.deadline	the task took longer than its 0.1 s	[]	11798735339.073967	4f17f0a5:5618ecd5	1798735349.156472	\N	1	["leasehold"]	host	\N	\N
f1b0369f-9484-47b4-b75d-7f5356863652	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	failed	0	\N	0	1798735339.1764686	1798735339.4096076	exit code 0, but the contract is not met: the check "false" ended with exit code 1\nexit code 1	1798735339.1764686	1798735339.4096076	run.failed.contract_unmet	exit code 0, but the contract is not met: the check "false" ended with exit code 1	[]	11798735339.176468	4f17f0a5:5618ecd5	1798735349.684442	\N	1	["leasehold"]	host	\N	\N
31bc4db0-c526-4ab8-8081-40837038cde0	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "false"]}	failed	1	\N	0	1798735338.8893905	1798735339.847975	exit code 1	1798735338.8893905	1798735339.847975	run.failed.exit_nonzero	exit code 1	[]	11798735338.88939	4f17f0a5:5618ecd5	1798735349.785187	\N	3	["leasehold"]	host	\N	\N
29f32468-d906-4d16-b94f-dd2bddf65fcf	\N	\N	{}	workflow	{"steps": [{"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "true"]}}, {"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "false"]}}]}	failed	1	\N	0	1798735339.7713034	1798735340.1126034	step 2: exit code 1	1798735339.7713034	1798735340.1126034	run.failed.exit_nonzero	step 2: exit code 1	[]	11798735339.771303	4f17f0a5:5618ecd5	1798735349.845616	\N	1	["leasehold"]	host	\N	\N
c4468a2a-58c7-479c-b209-7d0410d7c1ac	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	skipped	\N	\N	0	1798735339.2681437	1798735340.3135288	\N	1798735339.2681437	1798735340.3135288	run.skipped.expired	expired before it started	[]	11798735339.268143	\N	\N	\N	0	["leasehold", "nobody"]	host	\N	\N
246729f3-8c04-416e-8cb3-9f23deece3dd	\N	\N	{}	claude	{"prompt": "hello"}	completed	0	\N	0	1798735339.983701	1798735340.406565	\N	1798735339.983701	1798735340.406565	run.completed.ok	task execution completed	[]	11798735339.983702	4f17f0a5:5618ecd5	1798735350.032824	\N	1	["limit:claude", "leasehold:agents"]	host	\N	\N
d3fdcbf6-0c97-4cca-9c33-ec3d4036462e	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}	completed	0	\N	0	1798735341.1128125	1798735341.4286487	\N	1798735341.1128125	1798735341.4286487	run.completed.ok	task execution completed	[]	11798735341.112812	4f17f0a5:5618ecd5	1798735351.326229	\N	1	["leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
f4a9c6eb-5b59-49dc-a502-55a8fd2268d6	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}	completed	0	\N	0	1798735341.1128125	1798735341.4370983	\N	1798735341.1128125	1798735341.4370983	run.completed.ok	task execution completed	[]	11798735341.112812	4f17f0a5:5618ecd5	1798735351.326776	\N	1	["leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
e8be2837-6789-478a-91f7-6958b33f98c2	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	cancelled	\N	\N	0	1798735339.4223096	1798735341.9670966	\N	1798735339.4223096	1798735341.9670966	run.cancelled.orchestrator	task application cancelled before lease	[]	11798735339.42231	\N	\N	\N	0	["leasehold", "nobody"]	host	\N	\N
f04cb263-7013-4e00-8549-4a69c885fbcb	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo the >README"]}	completed	0	\N	0	1798735340.4934385	1798735342.3346128	\N	1798735340.4934385	1798735342.3346128	run.completed.ok	task execution completed	[]	11798735340.493439	4f17f0a5:5618ecd5	1798735350.555704	\N	1	["leasehold", "leasehold:worktrees"]	local_worktree	\N	\N
a0d866f9-70f4-4455-971f-b7643b2e3a91	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "touch broken; false"]}	failed	1	\N	0	1798735340.857441	1798735342.3496592	exit code 1	1798735340.857441	1798735342.3496592	run.failed.exit_nonzero	exit code 1	[]	11798735340.85744	4f17f0a5:5618ecd5	1798735350.931508	\N	1	["leasehold", "leasehold:worktrees"]	local_worktree	\N	\N
53ba29de-12cf-4097-a992-9486208c997f	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}	failed	-9	975bdb6b-1249-4e90-9e54-48882590a4f3	1	1798735346.314183	1798735346.495908	exit code -9	1798735346.314183	1798735346.495908	run.failed.exit_nonzero	exit code -9	[]	11798735346.314182	4f17f0a5:5618ecd5	1798735356.414435	\N	1	["leasehold"]	host	\N	\N
a9a7442e-513f-4fc0-8ec0-b4e80d5017ee	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "false"]}	retry_wait	\N	\N	0	1798735346.9033196	\N	\N	1798735346.9033196	1798735347.0594885	run.retry_wait.backoff	failure 1 of 2 (exit code 1): next attempt in 20268136.9 s	[]	11798735346.90332	\N	\N	\N	1	["leasehold"]	host	\N	\N
f5c27462-8b97-4b54-b162-6373caf038c4	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "[ \\"$FIXTURE_ENDS\\" ] || { echo >started; sleep 60; }"]}	running	\N	\N	0	1798735347.3764699	\N	\N	1798735347.3764699	1798735347.4320116	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	11798735347.37647	4f17f0a5:5618ecd5	1798735357.433551	\N	1	["leasehold"]	host	\N	\N
8ca79274-0bdf-45a9-b213-19a59a7a36e6	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	queued	\N	\N	0	1798735347.625282	\N	\N	1798735347.625282	\N	\N	\N	\N	11798735347.625282	\N	\N	host-a:gpu-exclusive	0	["leasehold", "gpu-exclusive"]	host	\N	\N
5ccdb3d7-c0e2-4cb9-833f-4a28969aaa23	\N	\N	{}	agent	{"action_prompt": "tidy up"}	queued	\N	\N	0	1798735347.749022	\N	\N	1798735347.749022	\N	\N	\N	\N	1798735347.749022	\N	\N	\N	0	[]	host	\N	\N
e88f361c-e0f2-4f88-a0ba-6f47f8b3f1e0	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "[ \\"$COLOUR\\" = blue ]"]}	queued	\N	\N	0	1798735347.8263433	\N	\N	1798735347.8263433	\N	\N	\N	\N	11798735347.826344	\N	\N	\N	0	["leasehold"]	host	\N	\N
55c455bd-cacf-4ceb-89d1-149f18fd2d34	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	waiting_dependency	\N	\N	0	1798735347.9841158	\N	\N	1798735347.9841158	1798735347.9841158	run.waiting_dependency.tasks	waiting for its dependencies	[]	11798735347.984116	\N	\N	\N	0	["leasehold"]	host	\N	\N
e3a3633d-896c-4c8f-8d03-29c2646a9e0b	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	waiting_dependency	\N	\N	0	1798735347.5420372	\N	\N	1798735347.5420372	1798735347.5420372	run.waiting_dependency.not_before	waiting for its start time	[]	11798735347.542038	\N	\N	\N	0	["leasehold", "leasehold:paused"]	host	\N	\N
dca241db-c47d-4b08-b118-c55072a94556	\N	\N	{}	leasehold:merge	{"task": "f04cb263-7013-4e00-8549-4a69c885fbcb", "name": "typo", "base_branch": "main", "limit": "merge:main:fca7c82b", "is_revert": false, "is_restored": false, "accepted": "; ", "repairs": 0, "obstacle": ""}	queued	\N	\N	0	1798735348.9387283	\N	\N	1798735348.9387283	\N	\N	\N	\N	11798735348.938728	\N	\N	\N	0	["limit:merge:main:fca7c82b", "leasehold", "leasehold:option:merge", "leasehold:worktrees", "leasehold:host:4f17f0a5"]	local_worktree	\N	\N
9fc9e899-3876-4eb8-b0f4-d716a105f834	\N	\N	{}	claude	{"prompt": "once more"}	queued	\N	\N	0	1798735349.353765	\N	\N	1798735349.353765	\N	\N	\N	\N	11798735349.353765	\N	\N	\N	0	["limit:claude", "leasehold:agents", "leasehold:host:4f17f0a5"]	host	\N	\N
509136ab-4094-4516-83d3-949478aaba8e	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}	queued	\N	\N	0	1798735349.4612885	\N	\N	1798735349.4612885	\N	\N	\N	\N	11798735349.461288	\N	\N	\N	0	["limit:batch:pending:f01562a6", "leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
c95faf2c-fb37-4fb7-8c8a-2a73c7f7545f	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}	queued	\N	\N	0	1798735349.4612885	\N	\N	1798735349.4612885	\N	\N	\N	\N	11798735349.461288	\N	\N	\N	0	["limit:batch:pending:f01562a6", "leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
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
created_at	1798735335
\.


--
-- Data for Name: status_transitions; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, reason_summary, evidence_refs, source, actor, created_at, metadata) FROM stdin;
01a2ccfb131674ad9a86343499383356	schedule_run	28daf281-3a1a-4da9-813c-63b6f210aed2	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735336.2147472	{}
01a2ccfb138b7194a80cde65accd48d5	schedule_run	28daf281-3a1a-4da9-813c-63b6f210aed2	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798735336.3319566	{}
01a2ccfb1aed766a813106dc5bfbfe06	schedule_run	f43376b7-3486-4018-9da9-a45ac6a05476	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735338.221341	{}
01a2ccfb1b1172d7b39254d02bb48a3c	schedule_run	f43376b7-3486-4018-9da9-a45ac6a05476	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798735338.257215	{}
01a2ccfb1b9177f49af12ef92af2b3ec	schedule_run	480ee07b-7365-43e7-b84b-d8afb92ef091	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735338.38598	{}
01a2ccfb1bc57598b0e838f39e984726	schedule_run	480ee07b-7365-43e7-b84b-d8afb92ef091	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798735338.4374204	{}
01a2ccfb1bfa76f887c4c8d9b903fc97	schedule_run	2f5c4322-f78a-4032-b7bc-ec0aeb893922	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735338.4906864	{}
01a2ccfb1c2174e79ee4ea063b217dce	schedule_run	2f5c4322-f78a-4032-b7bc-ec0aeb893922	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798735338.5298095	{}
01a2ccfb1cb475ab82599251ba66bed4	schedule_run	fa46f52f-ec27-4143-8dca-40f9b3e74e0d	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735338.6763508	{}
01a2ccfb1d0576fe847d0f2ffd3b6fa0	schedule_run	01f2cbf2-9802-4f65-82bd-b69c648931b5	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735338.7575028	{}
01a2ccfb1d0576fe847d0f30dc01263e	schedule_run	fa46f52f-ec27-4143-8dca-40f9b3e74e0d	running	failed	run.failed.exit_nonzero	exit code 7	[]	system	task_worker	1798735338.7578592	{}
01a2ccfb1d337042b9101eeade6cf34c	schedule_run	975bdb6b-1249-4e90-9e54-48882590a4f3	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735338.8038735	{}
01a2ccfb1d1f77f2a8bf596839c186ac	schedule_run	01f2cbf2-9802-4f65-82bd-b69c648931b5	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798735338.7839627	{}
01a2ccfb1d8a77969c06eb5088639841	dispatch	01a2ccfb1d0576fe847d0f30dc01263e	pending	delivering	dispatch.delivering.attempt	attempt 1 of 12 by 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735338.890308	{}
01a2ccfb1d8a77969c06eb514d5d67ad	dispatch	01a2ccfb1d1f77f2a8bf596839c186ac	pending	delivering	dispatch.delivering.attempt	attempt 1 of 1 by 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735338.890381	{}
01a2ccfb1da1732092d006f78300ff4e	schedule_run	975bdb6b-1249-4e90-9e54-48882590a4f3	running	failed	run.failed.exit_nonzero	exit code -9	[]	system	task_worker	1798735338.913042	{}
01a2ccfb1e0173638e7fc3b919cc8179	dispatch	01a2ccfb1d0576fe847d0f30dc01263e	delivering	delivered	dispatch.delivered.transport_ok	the receiver accepted it	[]	system	4f17f0a5:5618ecd5	1798735339.009303	{}
01a2ccfb1dfd75989bc3907daf17240f	dispatch	01a2ccfb1d1f77f2a8bf596839c186ac	delivering	dead_letter	dispatch.dead_letter.max_attempts	exit code 1	[]	system	4f17f0a5:5618ecd5	1798735339.0055087	{}
01a2ccfb1e1b723db7b052a618e52118	schedule_run	31bc4db0-c526-4ab8-8081-40837038cde0	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735339.0355582	{}
01a2ccfb1e4f73c5ba1cfa7daccd5858	schedule_run	31bc4db0-c526-4ab8-8081-40837038cde0	running	retry_wait	run.retry_wait.backoff	failure 1 of 3 (exit code 1): next attempt in 0.0 s	[]	system	task_worker	1798735339.087111	{}
01a2ccfb1e9171edb19f7bd40e925a40	schedule_run	bffe7ec9-49a0-42d6-b613-f1407f708d13	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735339.1537678	{}
01a2ccfb1ec57088ad499e889b5ac45a	schedule_run	31bc4db0-c526-4ab8-8081-40837038cde0	retry_wait	queued	run.queued.retry_due	backoff elapsed	[]	system	task_worker	1798735339.2050006	{}
01a2ccfb1f0273cebc76cc8b850ebf61	schedule_run	31bc4db0-c526-4ab8-8081-40837038cde0	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735339.2668514	{}
01a2ccfb1f0273cebc76cc8c5490a8a3	schedule_run	f1b0369f-9484-47b4-b75d-7f5356863652	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735339.2669356	{}
01a2ccfb1f2e73489edc73ffbe2b3727	schedule_run	bffe7ec9-49a0-42d6-b613-f1407f708d13	running	timed_out	run.timed_out.deadline	the task took longer than its 0.1 s	[]	system	task_worker	1798735339.3105547	{}
01a2ccfb1f6c7732b0e26d46b351c657	schedule_run	31bc4db0-c526-4ab8-8081-40837038cde0	running	retry_wait	run.retry_wait.backoff	failure 2 of 3 (exit code 1): next attempt in 0.0 s	[]	system	task_worker	1798735339.3724556	{}
01a2ccfb1f917583888222d5a04b2346	schedule_run	f1b0369f-9484-47b4-b75d-7f5356863652	running	failed	run.failed.contract_unmet	exit code 0, but the contract is not met: the check "false" ended with exit code 1	[]	system	task_worker	1798735339.4096076	{}
01a2ccfb20ae71cbbd576bcd64da83fe	schedule_run	31bc4db0-c526-4ab8-8081-40837038cde0	retry_wait	queued	run.queued.retry_due	backoff elapsed	[]	system	task_worker	1798735339.6937976	{}
01a2ccfb21077342b9a4a74cadf1d390	schedule_run	31bc4db0-c526-4ab8-8081-40837038cde0	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735339.783747	{}
01a2ccfb21427542b54eb5b6ab02a5a2	schedule_run	29f32468-d906-4d16-b94f-dd2bddf65fcf	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735339.8422494	{}
01a2ccfb214775fa9798a3416cd21695	schedule_run	31bc4db0-c526-4ab8-8081-40837038cde0	running	failed	run.failed.exit_nonzero	exit code 1	[]	system	task_worker	1798735339.847975	{}
01a2ccfb21f6754d95bd6499536cd8fa	schedule_run	246729f3-8c04-416e-8cb3-9f23deece3dd	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735340.0223253	{}
01a2ccfb225075eaa51484dd4d7bc91b	schedule_run	29f32468-d906-4d16-b94f-dd2bddf65fcf	running	failed	run.failed.exit_nonzero	step 2: exit code 1	[]	system	task_worker	1798735340.1126034	{}
01a2ccfb23197044b9afdc519735da93	schedule_run	c4468a2a-58c7-479c-b209-7d0410d7c1ac	queued	skipped	run.skipped.expired	expired before it started	[]	system	task_worker	1798735340.3135288	{}
01a2ccfb2376725dba56281d30b8ed78	schedule_run	246729f3-8c04-416e-8cb3-9f23deece3dd	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798735340.406565	{}
01a2ccfb240a7362a3b3a5e45529d034	schedule_run	f04cb263-7013-4e00-8549-4a69c885fbcb	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735340.5541766	{}
01a2ccfb257c76a289c5b189f7e2d1d1	schedule_run	a0d866f9-70f4-4455-971f-b7643b2e3a91	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735340.9249609	{}
01a2ccfb2706717a94d7e1d1e80b5caa	schedule_run	d3fdcbf6-0c97-4cca-9c33-ec3d4036462e	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735341.3182108	{}
01a2ccfb2706717a94d7e1d2770a3c9a	schedule_run	f4a9c6eb-5b59-49dc-a502-55a8fd2268d6	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735341.3182938	{}
01a2ccfb2774705487ed3c6af4886127	schedule_run	d3fdcbf6-0c97-4cca-9c33-ec3d4036462e	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798735341.4286487	{}
01a2ccfb277d75d0bc6d854e4bf349d1	schedule_run	f4a9c6eb-5b59-49dc-a502-55a8fd2268d6	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798735341.4370983	{}
01a2ccfb298f7715921ad38f46109c09	schedule_run	e8be2837-6789-478a-91f7-6958b33f98c2	queued	cancelled	run.cancelled.orchestrator	task application cancelled before lease	[]	operator	user-a@host-a	1798735341.9670966	{}
01a2ccfb2afe70bb9314c7aa76a863a1	schedule_run	f04cb263-7013-4e00-8549-4a69c885fbcb	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1798735342.3346128	{}
01a2ccfb2b0d732f8a96a9c028f39747	schedule_run	a0d866f9-70f4-4455-971f-b7643b2e3a91	running	failed	run.failed.exit_nonzero	exit code 1	[]	system	task_worker	1798735342.3496592	{}
01a2ccfb3aec76298c1e3d946e145ea6	schedule_run	53ba29de-12cf-4097-a992-9486208c997f	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735346.4120884	{}
01a2ccfb3b3f7032a01c0b8df1c93ac6	schedule_run	53ba29de-12cf-4097-a992-9486208c997f	running	failed	run.failed.exit_nonzero	exit code -9	[]	system	task_worker	1798735346.495908	{}
01a2ccfb3d317278b79a9518fa3e5aa0	schedule_run	a9a7442e-513f-4fc0-8ec0-b4e80d5017ee	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735346.9933681	{}
01a2ccfb3d73765c9b40fc50c82ddb73	schedule_run	a9a7442e-513f-4fc0-8ec0-b4e80d5017ee	running	retry_wait	run.retry_wait.backoff	failure 1 of 2 (exit code 1): next attempt in 20268136.9 s	[]	system	task_worker	1798735347.0594885	{}
01a2ccfb3ee871378bda641f0babf4cd	schedule_run	f5c27462-8b97-4b54-b162-6373caf038c4	queued	running	run.started.ok	claimed by host worker 4f17f0a5:5618ecd5	[]	system	4f17f0a5:5618ecd5	1798735347.4320116	{}
01a2ccfb3f5673d39fcbf0d5b7e94acc	schedule_run	e3a3633d-896c-4c8f-8d03-29c2646a9e0b	queued	waiting_dependency	run.waiting_dependency.not_before	waiting for its start time	[]	operator	user-a@host-a	1798735347.5420372	{}
01a2ccfb411077cb9cb9f2c714c3d3b1	schedule_run	55c455bd-cacf-4ceb-89d1-149f18fd2d34	queued	waiting_dependency	run.waiting_dependency.tasks	waiting for its dependencies	[]	operator	user-a@host-a	1798735347.9841158	{}
\.


--
-- Data for Name: workers; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.workers (worker_id, advertised_capabilities, execution_targets, last_heartbeat_at, leased_run_id) FROM stdin;
4f17f0a5:5618ecd5	["leasehold", "leasehold:formats", "leasehold:batches", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:metric", "leasehold:option:network", "leasehold:option:no_prepare", "leasehold:option:on_host", "leasehold:option:output_file", "leasehold:option:repair", "leasehold:option:resumes", "leasehold:option:source", "leasehold:on:host-a", "leasehold:agents", "leasehold:worktrees", "leasehold:quotas", "leasehold:studio:4f17f0a5", "leasehold:host:4f17f0a5"]	["host"]	1798735336.1206493	\N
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


