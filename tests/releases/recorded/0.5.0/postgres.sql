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
000-leasehold-0.2	2027-01-09 09:57:13.821736
\.


--
-- Data for Name: dispatch_outbox; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.dispatch_outbox (id, kind, deliver_to, payload, dedup_key, status, attempt, max_attempts, next_attempt_at, ack_required, ack_token, session_id, schedule_run_id, last_error, created_at, expires_at, updated_at) FROM stdin;
01a2f9e1810b7345bdbd53ad223268f8	leasehold.task_ended	command:tell	{"type": "leasehold.task_ended", "event": "01a2f9e1810b7345bdbd53ad223268f8", "timestamp": "2027-01-09T09:57:15.147Z", "data": {"task_id": "cd45db3f-1d54-442e-8515-a0b3dbf3ff06", "kind": "command", "status": "failed", "reason_code": "run.failed.exit_nonzero", "exit_code": 7, "attempts": 1, "created_at": 1799488635.075498, "ended_at": 1799488635.1474223, "run_id": "cd45db3f-1d54-442e-8515-a0b3dbf3ff06", "name": null, "needs_attention": true, "branch": null, "diffstat": null}, "title": "Task cd45db3f failed", "text": "Task cd45db3f failed after 33 ms: exit code 7."}	leasehold.task_ended:cd45db3f-1d54-442e-8515-a0b3dbf3ff06	delivered	1	12	11799488650.247784	0	\N	\N	cd45db3f-1d54-442e-8515-a0b3dbf3ff06	\N	1799488635.1474223	\N	1799488635.3144803
01a2f9e181b1708eb6f9cb7568ba7673	leasehold.task_ended	command:false	{"type": "leasehold.task_ended", "event": "01a2f9e181b1708eb6f9cb7568ba7673", "timestamp": "2027-01-09T09:57:15.313Z", "data": {"task_id": "3ce62ac1-b55a-4d0c-a5c5-0336ce1e4143", "kind": "command", "status": "completed", "reason_code": "run.completed.ok", "exit_code": 0, "attempts": 1, "created_at": 1799488635.1501544, "ended_at": 1799488635.313535, "run_id": "3ce62ac1-b55a-4d0c-a5c5-0336ce1e4143", "name": null, "needs_attention": false, "branch": null, "diffstat": null}, "title": "Task 3ce62ac1 completed", "text": "Task 3ce62ac1 completed in 22 ms."}	leasehold.task_ended:3ce62ac1-b55a-4d0c-a5c5-0336ce1e4143	dead_letter	1	1	11799488650.42237	0	\N	\N	3ce62ac1-b55a-4d0c-a5c5-0336ce1e4143	exit code 1	1799488635.313535	\N	1799488635.4586074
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
b403544f-911b-4519-afef-dea8257981c6	1	1799488635.9586196	claude	894c178f-0ef8-4ab0-9469-a923df4fdecc	The work is done.\n\n- first finding\n- second finding	[]	\N	0
\.


--
-- Data for Name: leasehold_attempts; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_attempts (task_id, attempt, owner, ended_at, ended_by, exit_code, signal, core_dumped, user_seconds, system_seconds, max_rss_kib, leftovers, input_tokens, output_tokens, cost_usd) FROM stdin;
0391855e-a7b1-4d6a-9147-ddac89e7991d	1	9dd259ef:313e8118	1799488634.9691916	task	0	\N	0	0	0.00224	9100	0	\N	\N	\N
b966c304-86dd-4923-8356-5c13760d1d4d	1	9dd259ef:313e8118	1799488635.036506	task	0	\N	0	0.002183	0	9136	0	\N	\N	\N
5f9ac474-ddbe-4e6f-9321-0c22e31f675c	1	9dd259ef:313e8118	1799488635.0747433	task	0	\N	0	0	0.00208	9136	0	\N	\N	\N
cd45db3f-1d54-442e-8515-a0b3dbf3ff06	1	9dd259ef:313e8118	1799488635.1474223	task	7	\N	0	0.002181	0	9132	0	\N	\N	\N
3ce62ac1-b55a-4d0c-a5c5-0336ce1e4143	1	9dd259ef:313e8118	1799488635.313535	task	0	\N	0	0	0.002047	9136	0	\N	\N	\N
d29ce3a3-9850-4504-9be0-c24538263980	1	9dd259ef:313e8118	1799488635.357746	task	\N	9	0	0.002184	0	9100	0	\N	\N	\N
c5e0f3c8-96ad-4762-a48e-5e032da02a41	1	9dd259ef:313e8118	1799488635.3755684	task	1	\N	0	0.002226	0	9100	0	\N	\N	\N
8c6f442f-77a5-4ec3-ae41-7e552fa34c72	1	9dd259ef:313e8118	1799488635.5672743	timeout	\N	15	0	0.003682	0	9136	1	\N	\N	\N
83f49b2c-749d-4378-b75c-b3e2e7fb42c7	1	9dd259ef:313e8118	1799488635.580404	task	0	\N	0	0.006952	0.007357	36956	0	\N	\N	\N
c5e0f3c8-96ad-4762-a48e-5e032da02a41	2	9dd259ef:313e8118	1799488635.6629834	task	1	\N	0	0	0.002139	9136	0	\N	\N	\N
f2c5393a-c789-4ffb-a1af-137561e13773	1	9dd259ef:313e8118	1799488635.813288	task	1	\N	0	0.006497	0.016707	35628	0	\N	\N	\N
c5e0f3c8-96ad-4762-a48e-5e032da02a41	3	9dd259ef:313e8118	1799488635.818949	task	1	\N	0	0.002197	0	9136	0	\N	\N	\N
b403544f-911b-4519-afef-dea8257981c6	1	9dd259ef:313e8118	1799488635.9608603	task	0	\N	0	0.022063	0	9452	0	3000	300	0.018
e70c1ffe-1d68-44f8-bd7f-24af50827e51	1	9dd259ef:313e8118	1799488636.739069	task	0	\N	0	0.002112	0	9420	0	\N	\N	\N
2c29d3bf-0e5e-448a-9746-1582b7b0d8e4	1	9dd259ef:313e8118	1799488636.763274	task	0	\N	0	0	0.002313	9416	0	\N	\N	\N
f1a787bf-1698-4670-b4b6-3c467c0519d2	1	9dd259ef:313e8118	1799488637.382082	task	0	\N	0	0.057888	0.082635	37332	0	\N	\N	\N
2c07b62c-7e2b-41f3-a323-f2fc3054e49c	1	9dd259ef:313e8118	1799488637.589627	task	1	\N	0	0.046874	0.018564	35688	0	\N	\N	\N
f5ba973e-7ce7-448c-ade8-6702f62b1030	1	9dd259ef:313e8118	1799488638.0433905	task	0	\N	0	0.063687	0.105862	37400	0	\N	\N	\N
97cfd7b5-0558-4781-8a17-55869bbdff9a	1	9dd259ef:313e8118	1799488638.5777452	task	0	\N	0	0.060221	0.082214	37688	0	\N	\N	\N
e9e561b3-23ea-4a20-aec4-ca1f26c04976	1	9dd259ef:313e8118	1799488641.14297	task	\N	9	0	0.002608	0	9096	0	\N	\N	\N
8dd987b5-99bd-4eef-b322-0b36a0a6be6f	1	9dd259ef:313e8118	1799488641.4389586	task	1	\N	0	0.001829	0	9136	0	\N	\N	\N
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
745e32fe-f49c-4274-8448-da9b4ecaa887	2	e70c1ffe-1d68-44f8-bd7f-24af50827e51	completed	["2"]
745e32fe-f49c-4274-8448-da9b4ecaa887	1	2c29d3bf-0e5e-448a-9746-1582b7b0d8e4	completed	["1"]
7159d7f6-54b3-4a5c-b54b-6c6e6f58dacb	1	7c012e81-b638-43bb-a408-9223ba5b3a4d	queued	["1"]
7159d7f6-54b3-4a5c-b54b-6c6e6f58dacb	2	fae736f4-e9cd-4488-97ec-58df772b7676	queued	["2"]
\.


--
-- Data for Name: leasehold_batches; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_batches (id, name, description, column_names, created_at, limit_name, max_parallel, halt_after, old_failures, is_halted, notify, reopened, ended_at, ended_as, submitter) FROM stdin;
745e32fe-f49c-4274-8448-da9b4ecaa887	sweep	echo acc 0.{n}	["n"]	1799488636.338518	\N	\N	\N	0	0	\N	0	1799488636.8249857	completed	user-a@host-a
7159d7f6-54b3-4a5c-b54b-6c6e6f58dacb	pending	echo acc 0.{n}	["n"]	1799488642.6051435	batch:pending:7159d7f6	1	\N	0	0	\N	0	\N	\N	user-a@host-a
\.


--
-- Data for Name: leasehold_conversations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_conversations (id, session, host, directory, input_tokens, output_tokens, cost_usd) FROM stdin;
b403544f-911b-4519-afef-dea8257981c6	894c178f-0ef8-4ab0-9469-a923df4fdecc	9dd259ef	/fixture	3000	300	0.018
\.


--
-- Data for Name: leasehold_dependencies; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_dependencies (task_id, after_id, must_complete, ended_as) FROM stdin;
5a29e968-d616-408b-bc70-57e6c6a2d113	386b907e-3228-4da1-a49e-7f1f46347c03	1	\N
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
1	2679	1799488634.118244	576ee28d-5af0-4990-8da6-1ad75182e9bb	queued	\N
2	2681	1799488634.2688968	576ee28d-5af0-4990-8da6-1ad75182e9bb	\N	01a2f9e17d9c77828934eaad1acdc2f1
3	2682	1799488634.3057373	576ee28d-5af0-4990-8da6-1ad75182e9bb	\N	01a2f9e17dc173b49cdc9f577ef15928
4	2689	1799488634.8715036	0391855e-a7b1-4d6a-9147-ddac89e7991d	queued	\N
5	2690	1799488634.9155877	0391855e-a7b1-4d6a-9147-ddac89e7991d	\N	01a2f9e1802372b79039eeb195dba49d
6	2691	1799488634.9233432	b966c304-86dd-4923-8356-5c13760d1d4d	queued	\N
7	2692	1799488634.9691916	0391855e-a7b1-4d6a-9147-ddac89e7991d	\N	01a2f9e1805976f2beb2330cc24f2b8e
8	2693	1799488634.9958093	5f9ac474-ddbe-4e6f-9321-0c22e31f675c	queued	\N
9	2694	1799488634.9685867	b966c304-86dd-4923-8356-5c13760d1d4d	\N	01a2f9e18058725685836aa222d1875e
10	2695	1799488635.036506	b966c304-86dd-4923-8356-5c13760d1d4d	\N	01a2f9e1809c72279afa9a23b4415216
11	2696	1799488635.0398364	5f9ac474-ddbe-4e6f-9321-0c22e31f675c	\N	01a2f9e1809f77ed898cddd7b0808fc3
12	2698	1799488635.0747433	5f9ac474-ddbe-4e6f-9321-0c22e31f675c	\N	01a2f9e180c2742e90cda6ac5db3477a
13	2697	1799488635.075498	cd45db3f-1d54-442e-8515-a0b3dbf3ff06	queued	\N
14	2699	1799488635.1138601	cd45db3f-1d54-442e-8515-a0b3dbf3ff06	\N	01a2f9e180e974178a24f12d9ac7b715
15	2701	1799488635.1501544	3ce62ac1-b55a-4d0c-a5c5-0336ce1e4143	queued	\N
16	2700	1799488635.1474223	cd45db3f-1d54-442e-8515-a0b3dbf3ff06	\N	01a2f9e1810b7345bdbd53ad223268f8
17	2702	1799488635.2116165	d29ce3a3-9850-4504-9be0-c24538263980	queued	\N
18	2704	1799488635.2536283	c5e0f3c8-96ad-4762-a48e-5e032da02a41	queued	\N
19	2705	1799488635.2910526	3ce62ac1-b55a-4d0c-a5c5-0336ce1e4143	\N	01a2f9e1819b76f192f5bd4c951b0275
20	2705	1799488635.2911963	d29ce3a3-9850-4504-9be0-c24538263980	\N	01a2f9e1819b76f192f5bd4dc0f27076
21	2705	1799488635.291204	c5e0f3c8-96ad-4762-a48e-5e032da02a41	\N	01a2f9e1819b76f192f5bd4eb7279968
22	2706	1799488635.313535	3ce62ac1-b55a-4d0c-a5c5-0336ce1e4143	\N	01a2f9e181b1708eb6f9cb7568ba7673
23	2707	1799488635.339555	8c6f442f-77a5-4ec3-ae41-7e552fa34c72	queued	\N
24	2708	1799488635.357746	d29ce3a3-9850-4504-9be0-c24538263980	\N	01a2f9e181dd752ea4bd3c9a62a84187
25	2709	1799488635.3755684	c5e0f3c8-96ad-4762-a48e-5e032da02a41	\N	01a2f9e181ef7274814d416fe5cb7436
26	2710	1799488635.3909955	8c6f442f-77a5-4ec3-ae41-7e552fa34c72	\N	01a2f9e181ff7485a0a8398ed3f748a7
27	2711	1799488635.417625	83f49b2c-749d-4378-b75c-b3e2e7fb42c7	queued	\N
28	2714	1799488635.4625025	83f49b2c-749d-4378-b75c-b3e2e7fb42c7	\N	01a2f9e18246745ba6d6c1f208b7c156
29	2715	1799488635.468478	82836a6a-6e67-4d8d-b05b-95042798658e	queued	\N
30	2716	1799488635.5162697	41dfa591-9e96-43d0-8db4-82220ce2f889	queued	\N
31	2717	1799488635.5262742	c5e0f3c8-96ad-4762-a48e-5e032da02a41	\N	01a2f9e182867525b1f1ba3cc4281feb
32	2720	1799488635.5672743	8c6f442f-77a5-4ec3-ae41-7e552fa34c72	\N	01a2f9e182af705e9e75e53f7c283c2c
33	2719	1799488635.570923	f2c5393a-c789-4ffb-a1af-137561e13773	queued	\N
34	2721	1799488635.580404	83f49b2c-749d-4378-b75c-b3e2e7fb42c7	\N	01a2f9e182bc72e8bc9369d9b2211bfd
35	2722	1799488635.6106393	c5e0f3c8-96ad-4762-a48e-5e032da02a41	\N	01a2f9e182da77af8ae3e7217dbb1cc5
36	2722	1799488635.610705	f2c5393a-c789-4ffb-a1af-137561e13773	\N	01a2f9e182da77af8ae3e72264223473
37	2723	1799488635.6629834	c5e0f3c8-96ad-4762-a48e-5e032da02a41	\N	01a2f9e1830e76adadac405fa6c62b2e
38	2725	1799488635.7098973	c5e0f3c8-96ad-4762-a48e-5e032da02a41	\N	01a2f9e1833d70229299b356efa4977a
39	2728	1799488635.7456055	c5e0f3c8-96ad-4762-a48e-5e032da02a41	\N	01a2f9e1836173a8b77309fafc07860e
40	2729	1799488635.7491992	b403544f-911b-4519-afef-dea8257981c6	queued	\N
41	2731	1799488635.8160722	b403544f-911b-4519-afef-dea8257981c6	\N	01a2f9e183a8762b988f7998ed9af59e
42	2731	1799488635.813288	f2c5393a-c789-4ffb-a1af-137561e13773	\N	01a2f9e183a575239d316dac3a722e0e
43	2732	1799488635.818949	c5e0f3c8-96ad-4762-a48e-5e032da02a41	\N	01a2f9e183aa7315b687861d7ebdf269
44	2733	1799488635.9608603	b403544f-911b-4519-afef-dea8257981c6	\N	01a2f9e1843871ada3840cfae3cbc1b4
45	2734	1799488635.993788	f1a787bf-1698-4670-b4b6-3c467c0519d2	queued	\N
46	2735	1799488636.0181718	f1a787bf-1698-4670-b4b6-3c467c0519d2	\N	01a2f9e1847272e280fd9c62a579bcbe
47	2736	1799488636.1424072	2c07b62c-7e2b-41f3-a323-f2fc3054e49c	queued	\N
48	2738	1799488636.2183623	2c07b62c-7e2b-41f3-a323-f2fc3054e49c	\N	01a2f9e1853a72929cadd4d48cd24048
49	2739	1799488636.338518	2c29d3bf-0e5e-448a-9746-1582b7b0d8e4	queued	\N
50	2739	1799488636.338518	e70c1ffe-1d68-44f8-bd7f-24af50827e51	queued	\N
51	2740	1799488636.4537895	82836a6a-6e67-4d8d-b05b-95042798658e	\N	01a2f9e18625717e9e3437ea1c495eff
52	2742	1799488636.6140673	2c29d3bf-0e5e-448a-9746-1582b7b0d8e4	\N	01a2f9e186c676288f3babec755dd80a
53	2742	1799488636.6142051	e70c1ffe-1d68-44f8-bd7f-24af50827e51	\N	01a2f9e186c676288f3babedce6ba7b0
54	2743	1799488636.739069	e70c1ffe-1d68-44f8-bd7f-24af50827e51	\N	01a2f9e187437370936a37073e520821
55	2744	1799488636.763274	2c29d3bf-0e5e-448a-9746-1582b7b0d8e4	\N	01a2f9e1875b70ffa0123f66878aa52d
56	2746	1799488636.8436391	f5ba973e-7ce7-448c-ade8-6702f62b1030	queued	\N
57	2747	1799488637.0239623	f5ba973e-7ce7-448c-ade8-6702f62b1030	\N	01a2f9e1885f770381c5fa5b4b5714a6
58	2749	1799488637.382082	f1a787bf-1698-4670-b4b6-3c467c0519d2	\N	01a2f9e189c677819fce0106fb30f700
59	2753	1799488637.589627	2c07b62c-7e2b-41f3-a323-f2fc3054e49c	\N	01a2f9e18a9572d8809a404f8f830de1
60	2756	1799488638.0433905	f5ba973e-7ce7-448c-ade8-6702f62b1030	\N	01a2f9e18c5b75c4b87edebcfd6306fa
61	2756	1799488638.0397615	97cfd7b5-0558-4781-8a17-55869bbdff9a	queued	\N
62	2757	1799488638.0808778	97cfd7b5-0558-4781-8a17-55869bbdff9a	\N	01a2f9e18c80762581da0c1605471165
63	2758	1799488638.5777452	97cfd7b5-0558-4781-8a17-55869bbdff9a	\N	01a2f9e18e71752d80b78ff768e4c5df
64	2759	1799488638.797948	41dfa591-9e96-43d0-8db4-82220ce2f889	\N	01a2f9e18f4d74c1938eb1626030a82e
65	2760	1799488641.039232	e9e561b3-23ea-4a20-aec4-ca1f26c04976	queued	\N
66	2761	1799488641.0865424	e9e561b3-23ea-4a20-aec4-ca1f26c04976	\N	01a2f9e1983e70f5b6435082d6c27a34
67	2762	1799488641.14297	e9e561b3-23ea-4a20-aec4-ca1f26c04976	\N	01a2f9e1987675a2b24a6ffbd32555c9
68	2763	1799488641.3735547	8dd987b5-99bd-4eef-b322-0b36a0a6be6f	queued	\N
69	2764	1799488641.4183087	8dd987b5-99bd-4eef-b322-0b36a0a6be6f	\N	01a2f9e1998a70639c4a44377fb5e499
70	2765	1799488641.4389586	8dd987b5-99bd-4eef-b322-0b36a0a6be6f	\N	01a2f9e1999e7235a3e948d6fd70b76e
71	2766	1799488641.5839121	e78de8dc-5a89-4d3d-ac22-93455593e8ba	queued	\N
72	2767	1799488641.6149528	e78de8dc-5a89-4d3d-ac22-93455593e8ba	\N	01a2f9e19a4e77e9b334ce6098b21a2f
73	2768	1799488641.713312	153ac4cc-6128-439c-a327-78317d2f5057	queued	\N
74	2768	1799488641.713312	153ac4cc-6128-439c-a327-78317d2f5057	\N	01a2f9e19ab1761cbb6dda569cad9824
75	2769	1799488641.7717144	46d1d885-def3-42dd-a437-47b1306bbdfc	queued	\N
76	2770	1799488641.8234468	48999ba2-15cf-419e-a503-395cedf94c1f	queued	\N
77	2771	1799488641.8803802	386b907e-3228-4da1-a49e-7f1f46347c03	queued	\N
78	2772	1799488641.9472256	5a29e968-d616-408b-bc70-57e6c6a2d113	queued	\N
79	2772	1799488641.9472256	5a29e968-d616-408b-bc70-57e6c6a2d113	\N	01a2f9e19b9b75d7be5e1940e4795004
80	2775	1799488642.3367512	5ad510f9-532d-429e-9057-f70b187f109b	queued	\N
81	2776	1799488642.540363	b0cba2f2-b3e8-457f-b985-f0e140b1e4c2	queued	\N
82	2777	1799488642.6051435	7c012e81-b638-43bb-a408-9223ba5b3a4d	queued	\N
83	2777	1799488642.6051435	fae736f4-e9cd-4488-97ec-58df772b7676	queued	\N
\.


--
-- Data for Name: leasehold_keys; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_keys (key, payload_hash, task_id, created_at) FROM stdin;
gone:1	1d36b34a046fa389714a23006eb24618998ee91d857642d995a1d771445919ec	576ee28d-5af0-4990-8da6-1ad75182e9bb	1799488634.118244
nightly:1	522bc436ddaf7d56839b145a7355c5ac8d4b2dbaf69b73211d3579d20b016153	0391855e-a7b1-4d6a-9147-ddac89e7991d	1799488634.8715036
\.


--
-- Data for Name: leasehold_limits; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_limits (name, slots, closed_until, reason) FROM stdin;
account	1	\N	\N
claude	\N	\N	\N
merge:main:10d343f3	1	\N	\N
merge:main:2fa32374	1	\N	\N
batch:pending:7159d7f6	1	\N	\N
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
store_id	7009caa95d694229b617f13e98bd8c6f
created_at	1799488634
\.


--
-- Data for Name: leasehold_migrations; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_migrations (version, run_on) FROM stdin;
20261217000001	2027-01-09 09:57:13.821736
20261217000002	2027-01-09 09:57:13.821736
20261217000003	2027-01-09 09:57:13.821736
20261223000004	2027-01-09 09:57:13.821736
20261223000005	2027-01-09 09:57:13.821736
20261224000006	2027-01-09 09:57:13.821736
20261225000007	2027-01-09 09:57:13.821736
20261225000008	2027-01-09 09:57:13.821736
20261225000009	2027-01-09 09:57:13.821736
20261226000010	2027-01-09 09:57:13.821736
20261226000011	2027-01-09 09:57:13.821736
20261226000012	2027-01-09 09:57:13.821736
20261226000013	2027-01-09 09:57:13.821736
20261226000014	2027-01-09 09:57:13.821736
20261226000015	2027-01-09 09:57:13.821736
20261226000016	2027-01-09 09:57:13.821736
20261226000017	2027-01-09 09:57:13.821736
20261227000018	2027-01-09 09:57:13.821736
20261230000019	2027-01-09 09:57:13.821736
20261230000020	2027-01-09 09:57:13.821736
20261231000021	2027-01-09 09:57:13.821736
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
0391855e-a7b1-4d6a-9147-ddac89e7991d	1	host-a	\\x68656c6c6f0a	\\x	\N	\N
b403544f-911b-4519-afef-dea8257981c6	1	host-a	\\x7b2274797065223a2273797374656d222c2273756274797065223a22696e6974222c22637764223a222f70726f6a656374222c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c226d63705f73657276657273223a5b5d2c226d6f64656c223a22636c617564652d6f7075732d352d36222c227065726d697373696f6e4d6f6465223a226163636570744564697473222c226170694b6579536f75726365223a22414e5448524f5049435f4150495f4b4559222c22636c617564655f636f64655f76657273696f6e223a22322e312e333538227d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f363634393232643236333730222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a22746f6f6c5f757365222c226964223a22746f6f6c755f363634393232643236333730222c226e616d65223a225772697465222c22696e707574223a7b2266696c655f70617468223a22612e747874222c22636f6e74656e74223a2268656c6c6f5c6e227d7d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2266666439356565642d643032312d346337642d396439342d313539653533303530386630222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3234355a227d0a7b2274797065223a2275736572222c226d657373616765223a7b22726f6c65223a2275736572222c22636f6e74656e74223a5b7b22746f6f6c5f7573655f6964223a22746f6f6c755f363634393232643236333730222c2274797065223a22746f6f6c5f726573756c74222c22636f6e74656e74223a2246696c652063726561746564207375636365737366756c6c792061743a20612e747874202866696c652073746174652069732063757272656e7420696e20796f757220636f6e7465787420e28094206e6f206e65656420746f2052656164206974206261636b29227d5d7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2238363139356534362d633332392d346136662d626536312d353734383261316136333233222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3239375a222c22746f6f6c5f7573655f726573756c74223a7b2274797065223a22637265617465222c2266696c6550617468223a22612e747874222c22636f6e74656e74223a2268656c6c6f5c6e222c22737472756374757265645061746368223a5b5d2c226f726967696e616c46696c65223a6e756c6c2c22757365724d6f646966696564223a66616c73657d2c22746f6f6c5f726573756c745f6d657461223a5b7b226964223a22746f6f6c755f363634393232643236333730222c2277726974655f6b696e64223a22637265617465222c227065726d697373696f6e5f6465636973696f6e223a7b226465636973696f6e223a22616363657074222c22736f75726365223a22636f6e666967222c22726561736f6e5f74797065223a226d6f6465227d7d5d7d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f386535373833376566376163222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a22746f6f6c5f757365222c226964223a22746f6f6c755f386535373833376566376163222c226e616d65223a2242617368222c22696e707574223a7b22636f6d6d616e64223a22707974686f6e33202d63205c226f70656e285c5c5c22622e7478745c5c5c222c5c5c5c22775c5c5c22295c22227d7d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2232343234306362622d303439662d343131622d396639322d386533376234323065333032222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3333355a227d0a7b2274797065223a2275736572222c226d657373616765223a7b22726f6c65223a2275736572222c22636f6e74656e74223a5b7b22746f6f6c5f7573655f6964223a22746f6f6c755f386535373833376566376163222c2274797065223a22746f6f6c5f726573756c74222c22636f6e74656e74223a22284261736820636f6d706c657465642077697468206e6f206f757470757429222c2269735f6572726f72223a66616c73657d5d7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2265373230313039372d366637362d346164332d393437632d303130363062366538363766222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3534305a222c22746f6f6c5f7573655f726573756c74223a7b227374646f7574223a22222c22737464657272223a22222c22696e746572727570746564223a66616c73652c226973496d616765223a66616c73652c226e6f4f75747075744578706563746564223a66616c73657d2c22746f6f6c5f726573756c745f6d657461223a5b7b226964223a22746f6f6c755f386535373833376566376163222c227065726d697373696f6e5f6465636973696f6e223a7b226465636973696f6e223a22616363657074222c22736f75726365223a22636f6e666967222c22726561736f6e5f74797065223a2272756c65227d7d5d7d0a7b2274797065223a22617373697374616e74222c226d657373616765223a7b226964223a226d73675f313632356434626334643030222c2274797065223a226d657373616765222c22726f6c65223a22617373697374616e74222c226d6f64656c223a22636c617564652d6f7075732d352d36222c22636f6e74656e74223a5b7b2274797065223a2274657874222c2274657874223a2254686520776f726b20697320646f6e652e5c6e5c6e2d2066697273742066696e64696e675c6e2d207365636f6e642066696e64696e67227d5d2c227573616765223a7b22696e7075745f746f6b656e73223a313030302c226f75747075745f746f6b656e73223a317d2c22636f6e746578745f6d616e6167656d656e74223a6e756c6c7d2c22706172656e745f746f6f6c5f7573655f6964223a6e756c6c2c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c2275756964223a2263623961356330392d306237642d343362392d613736332d313964643930376436643238222c2274696d657374616d70223a22323032362d31322d32355430303a30353a31332e3537355a227d0a7b226475726174696f6e5f6170695f6d73223a37322c2273746f705f726561736f6e223a22656e645f7475726e222c2273657373696f6e5f6964223a2238393463313738662d306566382d346162302d393436392d613932336466346664656363222c22746f74616c5f636f73745f757364223a302e3031383030303030303030303030303030322c227573616765223a7b22696e7075745f746f6b656e73223a333030302c2263616368655f6372656174696f6e5f696e7075745f746f6b656e73223a302c2263616368655f726561645f696e7075745f746f6b656e73223a302c226f75747075745f746f6b656e73223a3330302c226f75747075745f746f6b656e735f64657461696c73223a7b227468696e6b696e675f746f6b656e73223a307d2c227365727665725f746f6f6c5f757365223a7b227765625f7365617263685f7265717565737473223a302c227765625f66657463685f7265717565737473223a307d2c22736572766963655f74696572223a227374616e64617264222c2263616368655f6372656174696f6e223a7b22657068656d6572616c5f31685f696e7075745f746f6b656e73223a302c22657068656d6572616c5f356d5f696e7075745f746f6b656e73223a307d2c22696e666572656e63655f67656f223a22222c22697465726174696f6e73223a5b5d2c227370656564223a227374616e64617264222c2266616c6c6261636b5f637265646974223a6e756c6c7d2c226d6f64656c5573616765223a7b22636c617564652d6f7075732d352d36223a7b22696e707574546f6b656e73223a333030302c226f7574707574546f6b656e73223a3330302c22636163686552656164496e707574546f6b656e73223a302c2263616368654372656174696f6e496e707574546f6b656e73223a302c227765625365617263685265717565737473223a302c22636f7374555344223a302e3031383030303030303030303030303030322c22636f6e7465787457696e646f77223a313030303030302c226d61784f7574707574546f6b656e73223a3132383030302c227468696e6b696e67546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c356d496e707574546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c3168496e707574546f6b656e73223a302c2263616e6f6e6963616c4d6f64656c223a22636c617564652d6f7075732d352d36222c2270726f7669646572223a2266697273745061727479222c22636f73744261736973223a226c697374227d7d2c227065726d697373696f6e5f64656e69616c73223a5b5d2c227465726d696e616c5f726561736f6e223a22636f6d706c65746564222c22666173745f6d6f64655f7374617465223a226f6666222c22666173745f6d6f64655f64697361626c65645f726561736f6e223a2273646b5f6f70745f696e5f7265717569726564222c227375626167656e745f7374617473223a7b22737061776e6564223a302c22726571756573746564223a7b226261636b67726f756e64223a302c22666f726567726f756e64223a302c22756e736574223a307d2c22737461727465645f696e5f6261636b67726f756e64223a302c226d61785f6465707468223a302c22737061776e65645f62795f7375626167656e7473223a302c22636f6d706c65746564223a302c226661696c6564223a302c226b696c6c6564223a7b22706172656e74223a302c2275736572223a302c2273797374656d223a307d2c2272656675736564223a7b2264657074685f6c696d6974223a302c22636f6e63757272656e63795f6c696d6974223a302c22627564676574223a307d2c2262795f74797065223a7b7d7d2c227361666574795f73746f7073223a302c2269735f6572726f72223a66616c73652c226e756d5f7475726e73223a332c2273756274797065223a2273756363657373222c226170695f6572726f725f737461747573223a6e756c6c2c22726573756c74223a2254686520776f726b20697320646f6e652e5c6e5c6e2d2066697273742066696e64696e675c6e2d207365636f6e642066696e64696e67222c22747466745f6d73223a3138362c2274797065223a22726573756c74222c226475726174696f6e5f6d73223a3532352c2275756964223a2265333835363337312d326163622d346261332d386536612d656331643033373335613831222c22747466745f73747265616d5f6d73223a3138352c2274696d655f746f5f726571756573745f6d73223a3137342c2266697273745f636f6e74656e745f6672616d655f6d73223a3138352c227175657565645f7475726e5f636f756e74223a302c22726573756c745f696e646578223a302c226d6f64656c5f75736167655f73696e63655f6c6173745f726573756c74223a7b22636c617564652d6f7075732d352d36223a7b22696e707574546f6b656e73223a333030302c226f7574707574546f6b656e73223a3330302c22636163686552656164496e707574546f6b656e73223a302c2263616368654372656174696f6e496e707574546f6b656e73223a302c227765625365617263685265717565737473223a302c22636f7374555344223a302e3031383030303030303030303030303030322c22636f6e7465787457696e646f77223a313030303030302c226d61784f7574707574546f6b656e73223a3132383030302c227468696e6b696e67546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c356d496e707574546f6b656e73223a302c2263616368654372656174696f6e457068656d6572616c3168496e707574546f6b656e73223a302c2263616e6f6e6963616c4d6f64656c223a22636c617564652d6f7075732d352d36222c2270726f7669646572223a2266697273745061727479222c22636f73744261736973223a226c697374227d7d2c227772697474656e5f6174223a22323032362d31322d32355430303a30353a31332e3539315a227d0a	\\x	\N	\N
e70c1ffe-1d68-44f8-bd7f-24af50827e51	1	host-a	\\x61636320302e320a	\\x	\N	\N
2c29d3bf-0e5e-448a-9746-1582b7b0d8e4	1	host-a	\\x61636320302e310a	\\x	\N	\N
97cfd7b5-0558-4781-8a17-55869bbdff9a	1	host-a	\\x	\\x6c65617365686f6c643a206d65726765207469746c6520696e746f206c65617365686f6c642d6d65726765642f6d61696e0a6c65617365686f6c643a2072756e6e696e672074686520636865636b20227472756522206f66207469746c650a6c65617365686f6c643a206d657267656420696e746f206c65617365686f6c642d6d65726765642f6d61696e3b20636865636b207061737365640a	\N	\N
\.


--
-- Data for Name: leasehold_pauses; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_pauses (scope, value, since, source, actor, reason) FROM stdin;
kind	agent	1799488634.6552427	operator	user-a@host-a	\N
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
b0cba2f2-b3e8-457f-b985-f0e140b1e4c2	b403544f-911b-4519-afef-dea8257981c6
\.


--
-- Data for Name: leasehold_results; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_results (task_id, next_id, merge_limit, merged_tip, discarded_at) FROM stdin;
97cfd7b5-0558-4781-8a17-55869bbdff9a	\N	merge:main:10d343f3	\N	\N
f5ba973e-7ce7-448c-ade8-6702f62b1030	97cfd7b5-0558-4781-8a17-55869bbdff9a	\N	f9fba91373f0ad2c7fbe780e882d45f771aed25c	\N
2c07b62c-7e2b-41f3-a323-f2fc3054e49c	\N	\N	\N	1799488642.171688
5ad510f9-532d-429e-9057-f70b187f109b	\N	merge:main:2fa32374	\N	\N
f1a787bf-1698-4670-b4b6-3c467c0519d2	5ad510f9-532d-429e-9057-f70b187f109b	\N	\N	\N
\.


--
-- Data for Name: leasehold_schedules; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_schedules (name, cron, zone, catch_up, jitter, overlap, task, variables, stdin, created_at, next_at, paused_at, fired_at, last_task_id, note) FROM stdin;
nightly	0 2 * * *	UTC	3600	0	skip	{"spec": {"action_kind": "command", "args": {"action_command": "true"}, "execution_target": "host", "required_capabilities": ["leasehold"], "concurrency_key": null, "library_ref": null, "library_content_hash": null}, "settings": {"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}}, "name": "nightly", "priority": 0, "submitter": "user-a@host-a"}	\N	\N	1799488634.7529697	1799546400	1799488634.8249905	\N	\N	\N
\.


--
-- Data for Name: leasehold_steps; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_steps (task_id, step, name, kind, attempt, begun_at, ended_at, exit_code, problem) FROM stdin;
83f49b2c-749d-4378-b75c-b3e2e7fb42c7	1001	\N	check	1	1799488635.5260863	1799488635.5260863	1	the check "false" ended with exit code 1
f2c5393a-c789-4ffb-a1af-137561e13773	1	\N	command	1	1799488635.6678622	1799488635.7115579	0	\N
f2c5393a-c789-4ffb-a1af-137561e13773	2	\N	command	1	1799488635.7115839	1799488635.7577279	1	\N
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
153ac4cc-6128-439c-a327-78317d2f5057	1799488642.0204854	operator	user-a@host-a	\N
\.


--
-- Data for Name: leasehold_task_results; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_task_results (task_id, fields) FROM stdin;
e70c1ffe-1d68-44f8-bd7f-24af50827e51	{"acc": 0.2}
2c29d3bf-0e5e-448a-9746-1582b7b0d8e4	{"acc": 0.1}
\.


--
-- Data for Name: leasehold_tasks; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_tasks (task_id, settings, variables, stdin, cancel_requested_at, cancel_source, cancel_actor, lease_expiries, failures, wake_at, expires_at, name, named_at, home, home_until, not_before, not_after, submitter) FROM stdin;
0391855e-a7b1-4d6a-9147-ddac89e7991d	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
b966c304-86dd-4923-8356-5c13760d1d4d	{}	\N	\N	\N	\N	\N	0	0	\N	\N	build	1799488634.9233432	\N	\N	\N	\N	user-a@host-a
cd45db3f-1d54-442e-8515-a0b3dbf3ff06	{"notify": {"to": "command:tell", "attempts": 12}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
5f9ac474-ddbe-4e6f-9321-0c22e31f675c	{"env": {"COLOUR": "***5f9ac474-ddbe-4e6f-9321-0c22e31f675c:bab2983c"}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
3ce62ac1-b55a-4d0c-a5c5-0336ce1e4143	{"notify": {"to": "command:false", "attempts": 1}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
d29ce3a3-9850-4504-9be0-c24538263980	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
8c6f442f-77a5-4ec3-ae41-7e552fa34c72	{"timeout": 0.1}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
5ad510f9-532d-429e-9057-f70b187f109b	{"cwd": "/fixture/shop", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "88a39999e0bfc06a58e17a2ea91aebf6aebfdc2e", "name": "main", "has_uncommitted": false}}, "merge": true}	\N	\N	\N	\N	\N	0	0	\N	\N	merge:typo	1799488642.3367512	\N	\N	\N	\N	user-a@host-a
83f49b2c-749d-4378-b75c-b3e2e7fb42c7	{"contract": {"check": {"argv": ["false"], "timeout": 60.0}}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
41dfa591-9e96-43d0-8db4-82220ce2f889	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
f2c5393a-c789-4ffb-a1af-137561e13773	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
b0cba2f2-b3e8-457f-b985-f0e140b1e4c2	{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit", "reply_to": "b403544f-911b-4519-afef-dea8257981c6"}}	\N	\N	\N	\N	\N	0	0	\N	\N	again	1799488642.540363	\N	\N	\N	\N	user-a@host-a
b403544f-911b-4519-afef-dea8257981c6	{"cwd": "/fixture", "retry": {"max_failures": 5, "base": 15.0, "cap": 300.0}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "agent": {"access": "edit"}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
c5e0f3c8-96ad-4762-a48e-5e032da02a41	{"retry": {"max_failures": 3, "base": 0.01, "cap": 300.0}}	\N	\N	\N	\N	\N	0	3	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
f1a787bf-1698-4670-b4b6-3c467c0519d2	{"cwd": "/fixture/shop", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "88a39999e0bfc06a58e17a2ea91aebf6aebfdc2e", "name": "main", "has_uncommitted": false}}}	\N	\N	\N	\N	\N	0	0	\N	\N	typo	1799488635.993788	\N	\N	\N	\N	user-a@host-a
2c29d3bf-0e5e-448a-9746-1582b7b0d8e4	{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "745e32fe-f49c-4274-8448-da9b4ecaa887", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	sweep.1	1799488636.338518	\N	\N	\N	\N	user-a@host-a
e70c1ffe-1d68-44f8-bd7f-24af50827e51	{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "745e32fe-f49c-4274-8448-da9b4ecaa887", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	sweep.2	1799488636.338518	\N	\N	\N	\N	user-a@host-a
82836a6a-6e67-4d8d-b05b-95042798658e	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	1799488636.4458487	user-a@host-a
2c07b62c-7e2b-41f3-a323-f2fc3054e49c	{"cwd": "/fixture/shop", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/shop", "subdirectory": "", "commit": "88a39999e0bfc06a58e17a2ea91aebf6aebfdc2e", "name": "main", "has_uncommitted": false}}}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	boot-a:fe00:10012276	1799492236.7354772	\N	\N	user-a@host-a
f5ba973e-7ce7-448c-ade8-6702f62b1030	{"cwd": "/fixture/site", "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "9ca5dc79953e24c7cd905dc2acc377dd8fcc6361", "name": "main", "has_uncommitted": false}}, "merge": true, "merge_repository": 10012345}	\N	\N	\N	\N	\N	0	0	\N	\N	title	1799488636.8436391	\N	\N	\N	\N	user-a@host-a
97cfd7b5-0558-4781-8a17-55869bbdff9a	{"cwd": "/fixture/site", "retry": {"max_failures": 5, "base": 1.0, "cap": 300.0}, "contract": {"check": {"argv": ["true"], "timeout": 60.0}}, "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "worktree": {"origin": {"repository": "/fixture/site", "subdirectory": "", "commit": "9ca5dc79953e24c7cd905dc2acc377dd8fcc6361", "name": "main", "has_uncommitted": false}}, "merge": true}	\N	\N	\N	\N	\N	0	0	\N	\N	merge:title	1799488638.0397615	\N	\N	\N	\N	user-a@host-a
e9e561b3-23ea-4a20-aec4-ca1f26c04976	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
7c012e81-b638-43bb-a408-9223ba5b3a4d	{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "7159d7f6-54b3-4a5c-b54b-6c6e6f58dacb", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	pending.1	1799488642.6051435	\N	\N	\N	\N	user-a@host-a
8dd987b5-99bd-4eef-b322-0b36a0a6be6f	{"retry": {"max_failures": 2, "base": 25920000.0, "cap": 25920000.0}}	\N	\N	\N	\N	\N	0	1	1825149471.7100677	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
e78de8dc-5a89-4d3d-ac22-93455593e8ba	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
153ac4cc-6128-439c-a327-78317d2f5057	{}	\N	\N	\N	\N	\N	0	0	2663402241.6865177	\N	\N	\N	\N	\N	2663402241.6865177	\N	user-a@host-a
46d1d885-def3-42dd-a437-47b1306bbdfc	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
48999ba2-15cf-419e-a503-395cedf94c1f	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
386b907e-3228-4da1-a49e-7f1f46347c03	{"env": {"COLOUR": "***386b907e-3228-4da1-a49e-7f1f46347c03:96d40b2c"}, "timeout": 3600.0}	{"COLOUR": "blue"}	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
5a29e968-d616-408b-bc70-57e6c6a2d113	{}	\N	\N	\N	\N	\N	0	0	\N	\N	\N	\N	\N	\N	\N	\N	user-a@host-a
fae736f4-e9cd-4488-97ec-58df772b7676	{"cwd": "/fixture", "shell": {"PATH": "/fixture/bin:/usr/bin:/bin"}, "batch": "7159d7f6-54b3-4a5c-b54b-6c6e6f58dacb", "metric": ["acc=acc (\\\\S+)"]}	\N	\N	\N	\N	\N	0	0	\N	\N	pending.2	1799488642.6051435	\N	\N	\N	\N	user-a@host-a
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
9dd259ef:313e8118	["claude", "command", "workflow"]	["claude", "false", "sh", "sleep", "tell", "true"]	10	boot-a:fe00:10012276	\N	\N	4	\N	host-a	0.5.0	\N	\N
\.


--
-- Data for Name: leasehold_worktrees; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leasehold_worktrees (task_id, attempt, tree_id, host_id, host, repository, path, base, base_name, branch, head, is_committed, files, insertions, deletions, state, kept_reason, kept_bytes, updated_at, diff) FROM stdin;
f1a787bf-1698-4670-b4b6-3c467c0519d2	1	f1a787bf-1698-4670-b4b6-3c467c0519d2	9dd259ef	host-a	/fixture/shop	/fixture/state/worktrees/f1a787bf-6e8afdfb	88a39999e0bfc06a58e17a2ea91aebf6aebfdc2e	main	leasehold/typo	f486d55f85c53da17ec52147768219bcb8a9f888	1	1	1	1	removed	\N	\N	1799488637.2949753	{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "README", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/README b/README\\nindex 16984df..41d25f5 100644\\n--- a/README\\n+++ b/README\\n@@ -1 +1 @@\\n-teh\\n+the\\n", "is_truncated": false}
2c07b62c-7e2b-41f3-a323-f2fc3054e49c	1	2c07b62c-7e2b-41f3-a323-f2fc3054e49c	9dd259ef	host-a	/fixture/shop	/fixture/state/worktrees/2c07b62c-d578fe97	88a39999e0bfc06a58e17a2ea91aebf6aebfdc2e	main	leasehold/2c07b62c	19625ecea83ecfe38f9065ff2a97de2683ba430c	1	1	0	0	removed	\N	\N	1799488637.7434664	{"stat": {"files": 1, "insertions": 0, "deletions": 0}, "files": [{"path": "broken", "old_path": null, "insertions": 0, "deletions": 0}], "patch": "diff --git a/broken b/broken\\nnew file mode 100644\\nindex 0000000..e69de29\\n", "is_truncated": false}
f5ba973e-7ce7-448c-ade8-6702f62b1030	1	f5ba973e-7ce7-448c-ade8-6702f62b1030	9dd259ef	host-a	/fixture/site	/fixture/state/worktrees/f5ba973e-780f0d30	9ca5dc79953e24c7cd905dc2acc377dd8fcc6361	main	leasehold/title	dd671109ceef244d3e626d47aa3d5692f892fd8b	1	1	1	1	removed	\N	\N	1799488638.0200245	{"stat": {"files": 1, "insertions": 1, "deletions": 1}, "files": [{"path": "index", "old_path": null, "insertions": 1, "deletions": 1}], "patch": "diff --git a/index b/index\\nindex 5e72f75..2fd89ce 100644\\n--- a/index\\n+++ b/index\\n@@ -1 +1 @@\\n-home\\n+Home\\n", "is_truncated": false}
\.


--
-- Data for Name: schedule_runs; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.schedule_runs (id, schedule_id, invocation_id, trigger_context, action_kind, action_args, status, exit_code, chain_parent_id, chain_depth, fired_at, ended_at, error_detail, created_at, updated_at, status_reason_code, status_reason_summary, status_evidence_refs, queued_at, leased_by, lease_expires_at, concurrency_key, lease_attempts, required_capabilities, execution_target, library_ref, library_content_hash) FROM stdin;
0391855e-a7b1-4d6a-9147-ddac89e7991d	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo hello"]}	completed	0	\N	0	1799488634.8715036	1799488634.9691916	\N	1799488634.8715036	1799488634.9691916	run.completed.ok	task execution completed	[]	11799488634.871504	9dd259ef:313e8118	1799488644.919805	\N	1	["leasehold"]	host	\N	\N
b966c304-86dd-4923-8356-5c13760d1d4d	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1799488634.9233432	1799488635.036506	\N	1799488634.9233432	1799488635.036506	run.completed.ok	task execution completed	[]	11799488634.923344	9dd259ef:313e8118	1799488645.003002	\N	1	["limit:account"]	host	\N	\N
5f9ac474-ddbe-4e6f-9321-0c22e31f675c	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1799488634.9958093	1799488635.0747433	\N	1799488634.9958093	1799488635.0747433	run.completed.ok	task execution completed	[]	11799488634.99581	9dd259ef:313e8118	1799488645.048596	\N	1	["leasehold"]	host	\N	\N
cd45db3f-1d54-442e-8515-a0b3dbf3ff06	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "exit 7"]}	failed	7	\N	0	1799488635.075498	1799488635.1474223	exit code 7	1799488635.075498	1799488635.1474223	run.failed.exit_nonzero	exit code 7	[]	11799488635.075499	9dd259ef:313e8118	1799488645.118213	\N	1	["leasehold"]	host	\N	\N
3ce62ac1-b55a-4d0c-a5c5-0336ce1e4143	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	completed	0	\N	0	1799488635.1501544	1799488635.313535	\N	1799488635.1501544	1799488635.313535	run.completed.ok	task execution completed	[]	11799488635.150154	9dd259ef:313e8118	1799488645.292559	\N	1	["leasehold"]	host	\N	\N
d29ce3a3-9850-4504-9be0-c24538263980	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}	failed	-9	\N	0	1799488635.2116165	1799488635.357746	exit code -9	1799488635.2116165	1799488635.357746	run.failed.exit_nonzero	exit code -9	[]	11799488635.211617	9dd259ef:313e8118	1799488645.292857	\N	1	["leasehold"]	host	\N	\N
8c6f442f-77a5-4ec3-ae41-7e552fa34c72	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "sleep 60"]}	timed_out	\N	\N	0	1799488635.339555	1799488635.5672743	\N	1799488635.339555	1799488635.5672743	run.timed_out.deadline	the task took longer than its 0.1 s	[]	11799488635.339556	9dd259ef:313e8118	1799488645.409927	\N	1	["leasehold"]	host	\N	\N
83f49b2c-749d-4378-b75c-b3e2e7fb42c7	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	failed	0	\N	0	1799488635.417625	1799488635.580404	exit code 0, but the contract is not met: the check "false" ended with exit code 1\nexit code 1	1799488635.417625	1799488635.580404	run.failed.contract_unmet	exit code 0, but the contract is not met: the check "false" ended with exit code 1	[]	11799488635.417625	9dd259ef:313e8118	1799488645.472056	\N	1	["leasehold"]	host	\N	\N
f2c5393a-c789-4ffb-a1af-137561e13773	\N	\N	{}	workflow	{"steps": [{"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "true"]}}, {"kind": "command", "args": {"action_command": "sh", "action_command_args": ["-c", "false"]}}]}	failed	1	\N	0	1799488635.570923	1799488635.813288	step 2: exit code 1	1799488635.570923	1799488635.813288	run.failed.exit_nonzero	step 2: exit code 1	[]	11799488635.570923	9dd259ef:313e8118	1799488645.618403	\N	1	["leasehold"]	host	\N	\N
c5e0f3c8-96ad-4762-a48e-5e032da02a41	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "false"]}	failed	1	\N	0	1799488635.2536283	1799488635.818949	exit code 1	1799488635.2536283	1799488635.818949	run.failed.exit_nonzero	exit code 1	[]	11799488635.253628	9dd259ef:313e8118	1799488645.74659	\N	3	["leasehold"]	host	\N	\N
b403544f-911b-4519-afef-dea8257981c6	\N	\N	{}	claude	{"prompt": "hello"}	completed	0	\N	0	1799488635.7491992	1799488635.9608603	\N	1799488635.7491992	1799488635.9608603	run.completed.ok	task execution completed	[]	11799488635.749199	9dd259ef:313e8118	1799488645.830964	\N	1	["limit:claude", "leasehold:agents"]	host	\N	\N
82836a6a-6e67-4d8d-b05b-95042798658e	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	skipped	\N	\N	0	1799488635.468478	1799488636.4537895	\N	1799488635.468478	1799488636.4537895	run.skipped.expired	expired before it started	[]	11799488635.468477	\N	\N	\N	0	["leasehold", "nobody"]	host	\N	\N
e70c1ffe-1d68-44f8-bd7f-24af50827e51	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}	completed	0	\N	0	1799488636.338518	1799488636.739069	\N	1799488636.338518	1799488636.739069	run.completed.ok	task execution completed	[]	11799488636.338518	9dd259ef:313e8118	1799488646.624203	\N	1	["leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
2c29d3bf-0e5e-448a-9746-1582b7b0d8e4	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}	completed	0	\N	0	1799488636.338518	1799488636.763274	\N	1799488636.338518	1799488636.763274	run.completed.ok	task execution completed	[]	11799488636.338518	9dd259ef:313e8118	1799488646.623839	\N	1	["leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
f1a787bf-1698-4670-b4b6-3c467c0519d2	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo the >README"]}	completed	0	\N	0	1799488635.993788	1799488637.382082	\N	1799488635.993788	1799488637.382082	run.completed.ok	task execution completed	[]	11799488635.993788	9dd259ef:313e8118	1799488646.019067	\N	1	["leasehold", "leasehold:worktrees"]	local_worktree	\N	\N
2c07b62c-7e2b-41f3-a323-f2fc3054e49c	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "touch broken; false"]}	failed	1	\N	0	1799488636.1424072	1799488637.589627	exit code 1	1799488636.1424072	1799488637.589627	run.failed.exit_nonzero	exit code 1	[]	11799488636.142406	9dd259ef:313e8118	1799488647.514018	\N	1	["leasehold", "leasehold:worktrees"]	local_worktree	\N	\N
f5ba973e-7ce7-448c-ade8-6702f62b1030	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo Home >index"]}	completed	0	\N	0	1799488636.8436391	1799488638.0433905	\N	1799488636.8436391	1799488638.0433905	run.completed.ok	task execution completed	[]	11799488636.84364	9dd259ef:313e8118	1799488647.514229	\N	1	["leasehold", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:worktrees"]	local_worktree	\N	\N
41dfa591-9e96-43d0-8db4-82220ce2f889	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	cancelled	\N	\N	0	1799488635.5162697	1799488638.797948	\N	1799488635.5162697	1799488638.797948	run.cancelled.orchestrator	task application cancelled before lease	[]	11799488635.51627	\N	\N	\N	0	["leasehold", "nobody"]	host	\N	\N
97cfd7b5-0558-4781-8a17-55869bbdff9a	\N	\N	{}	leasehold:merge	{"task": "f5ba973e-7ce7-448c-ade8-6702f62b1030", "name": "title", "base_branch": "main", "limit": "merge:main:10d343f3", "is_revert": false, "is_restored": false, "accepted": null, "repairs": 0, "obstacle": ""}	completed	0	\N	0	1799488638.0397615	1799488638.5777452	\N	1799488638.0397615	1799488638.5777452	run.completed.ok	merged into leasehold-merged/main; check passed	[]	11799488636.84364	9dd259ef:313e8118	1799488648.083241	\N	1	["limit:merge:main:10d343f3", "leasehold", "leasehold:option:merge", "leasehold:worktrees", "leasehold:host:9dd259ef"]	local_worktree	\N	\N
e9e561b3-23ea-4a20-aec4-ca1f26c04976	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "kill -9 $$"]}	failed	-9	d29ce3a3-9850-4504-9be0-c24538263980	1	1799488641.039232	1799488641.14297	exit code -9	1799488641.039232	1799488641.14297	run.failed.exit_nonzero	exit code -9	[]	11799488641.039232	9dd259ef:313e8118	1799488651.088908	\N	1	["leasehold"]	host	\N	\N
8dd987b5-99bd-4eef-b322-0b36a0a6be6f	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "false"]}	retry_wait	\N	\N	0	1799488641.3735547	\N	\N	1799488641.3735547	1799488641.4389586	run.retry_wait.backoff	failure 1 of 2 (exit code 1): next attempt in 25660830.3 s	[]	11799488641.373554	\N	\N	\N	1	["leasehold"]	host	\N	\N
e78de8dc-5a89-4d3d-ac22-93455593e8ba	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "[ \\"$FIXTURE_ENDS\\" ] || { echo >started; sleep 60; }"]}	running	\N	\N	0	1799488641.5839121	\N	\N	1799488641.5839121	1799488641.6149528	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	11799488641.583912	9dd259ef:313e8118	1799488651.616417	\N	1	["leasehold"]	host	\N	\N
46d1d885-def3-42dd-a437-47b1306bbdfc	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	queued	\N	\N	0	1799488641.7717144	\N	\N	1799488641.7717144	\N	\N	\N	\N	11799488641.771715	\N	\N	host-a:gpu-exclusive	0	["leasehold", "gpu-exclusive"]	host	\N	\N
48999ba2-15cf-419e-a503-395cedf94c1f	\N	\N	{}	agent	{"action_prompt": "tidy up"}	queued	\N	\N	0	1799488641.8234468	\N	\N	1799488641.8234468	\N	\N	\N	\N	1799488641.8234468	\N	\N	\N	0	[]	host	\N	\N
386b907e-3228-4da1-a49e-7f1f46347c03	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "[ \\"$COLOUR\\" = blue ]"]}	queued	\N	\N	0	1799488641.8803802	\N	\N	1799488641.8803802	\N	\N	\N	\N	11799488641.88038	\N	\N	\N	0	["leasehold"]	host	\N	\N
5a29e968-d616-408b-bc70-57e6c6a2d113	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	waiting_dependency	\N	\N	0	1799488641.9472256	\N	\N	1799488641.9472256	1799488641.9472256	run.waiting_dependency.tasks	waiting for its dependencies	[]	11799488641.947226	\N	\N	\N	0	["leasehold"]	host	\N	\N
153ac4cc-6128-439c-a327-78317d2f5057	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "true"]}	waiting_dependency	\N	\N	0	1799488641.713312	\N	\N	1799488641.713312	1799488641.713312	run.waiting_dependency.not_before	waiting for its start time	[]	11799488641.713312	\N	\N	\N	0	["leasehold", "leasehold:paused"]	host	\N	\N
5ad510f9-532d-429e-9057-f70b187f109b	\N	\N	{}	leasehold:merge	{"task": "f1a787bf-1698-4670-b4b6-3c467c0519d2", "name": "typo", "base_branch": "main", "limit": "merge:main:2fa32374", "is_revert": false, "is_restored": false, "accepted": "; ", "repairs": 0, "obstacle": ""}	queued	\N	\N	0	1799488642.3367512	\N	\N	1799488642.3367512	\N	\N	\N	\N	11799488642.336752	\N	\N	\N	0	["limit:merge:main:2fa32374", "leasehold", "leasehold:option:merge", "leasehold:worktrees", "leasehold:host:9dd259ef"]	local_worktree	\N	\N
b0cba2f2-b3e8-457f-b985-f0e140b1e4c2	\N	\N	{}	claude	{"prompt": "once more"}	queued	\N	\N	0	1799488642.540363	\N	\N	1799488642.540363	\N	\N	\N	\N	11799488642.540363	\N	\N	\N	0	["limit:claude", "leasehold:agents", "leasehold:host:9dd259ef"]	host	\N	\N
7c012e81-b638-43bb-a408-9223ba5b3a4d	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.1"]}	queued	\N	\N	0	1799488642.6051435	\N	\N	1799488642.6051435	\N	\N	\N	\N	11799488642.605145	\N	\N	\N	0	["limit:batch:pending:7159d7f6", "leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
fae736f4-e9cd-4488-97ec-58df772b7676	\N	\N	{}	command	{"action_command": "sh", "action_command_args": ["-c", "echo acc 0.2"]}	queued	\N	\N	0	1799488642.6051435	\N	\N	1799488642.6051435	\N	\N	\N	\N	11799488642.605145	\N	\N	\N	0	["limit:batch:pending:7159d7f6", "leasehold", "leasehold:batches", "leasehold:option:metric"]	host	\N	\N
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
created_at	1799488634
\.


--
-- Data for Name: status_transitions; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.status_transitions (id, entity_type, entity_id, previous_status, status, reason_code, reason_summary, evidence_refs, source, actor, created_at, metadata) FROM stdin;
01a2f9e17d9c77828934eaad1acdc2f1	schedule_run	576ee28d-5af0-4990-8da6-1ad75182e9bb	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488634.2688968	{}
01a2f9e17dc173b49cdc9f577ef15928	schedule_run	576ee28d-5af0-4990-8da6-1ad75182e9bb	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488634.3057373	{}
01a2f9e1802372b79039eeb195dba49d	schedule_run	0391855e-a7b1-4d6a-9147-ddac89e7991d	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488634.9155877	{}
01a2f9e1805976f2beb2330cc24f2b8e	schedule_run	0391855e-a7b1-4d6a-9147-ddac89e7991d	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488634.9691916	{}
01a2f9e18058725685836aa222d1875e	schedule_run	b966c304-86dd-4923-8356-5c13760d1d4d	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488634.9685867	{}
01a2f9e1809c72279afa9a23b4415216	schedule_run	b966c304-86dd-4923-8356-5c13760d1d4d	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488635.036506	{}
01a2f9e1809f77ed898cddd7b0808fc3	schedule_run	5f9ac474-ddbe-4e6f-9321-0c22e31f675c	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488635.0398364	{}
01a2f9e180c2742e90cda6ac5db3477a	schedule_run	5f9ac474-ddbe-4e6f-9321-0c22e31f675c	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488635.0747433	{}
01a2f9e180e974178a24f12d9ac7b715	schedule_run	cd45db3f-1d54-442e-8515-a0b3dbf3ff06	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488635.1138601	{}
01a2f9e1810b7345bdbd53ad223268f8	schedule_run	cd45db3f-1d54-442e-8515-a0b3dbf3ff06	running	failed	run.failed.exit_nonzero	exit code 7	[]	system	task_worker	1799488635.1474223	{}
01a2f9e1816270b194f1554a34843317	dispatch	01a2f9e1810b7345bdbd53ad223268f8	pending	delivering	dispatch.delivering.attempt	attempt 1 of 12 by 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488635.2346997	{}
01a2f9e1819b76f192f5bd4c951b0275	schedule_run	3ce62ac1-b55a-4d0c-a5c5-0336ce1e4143	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488635.2910526	{}
01a2f9e1819b76f192f5bd4dc0f27076	schedule_run	d29ce3a3-9850-4504-9be0-c24538263980	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488635.2911963	{}
01a2f9e1819b76f192f5bd4eb7279968	schedule_run	c5e0f3c8-96ad-4762-a48e-5e032da02a41	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488635.291204	{}
01a2f9e181b277ae8ecfb4fda63ea5d2	dispatch	01a2f9e1810b7345bdbd53ad223268f8	delivering	delivered	dispatch.delivered.transport_ok	the receiver accepted it	[]	system	9dd259ef:313e8118	1799488635.3144803	{}
01a2f9e181b1708eb6f9cb7568ba7673	schedule_run	3ce62ac1-b55a-4d0c-a5c5-0336ce1e4143	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488635.313535	{}
01a2f9e181dd752ea4bd3c9a62a84187	schedule_run	d29ce3a3-9850-4504-9be0-c24538263980	running	failed	run.failed.exit_nonzero	exit code -9	[]	system	task_worker	1799488635.357746	{}
01a2f9e181ef7274814d416fe5cb7436	schedule_run	c5e0f3c8-96ad-4762-a48e-5e032da02a41	running	retry_wait	run.retry_wait.backoff	failure 1 of 3 (exit code 1): next attempt in 0.0 s	[]	system	task_worker	1799488635.3755684	{}
01a2f9e181ff7485a0a8398ed3f748a7	schedule_run	8c6f442f-77a5-4ec3-ae41-7e552fa34c72	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488635.3909955	{}
01a2f9e182007363a55bb3c50406cca1	dispatch	01a2f9e181b1708eb6f9cb7568ba7673	pending	delivering	dispatch.delivering.attempt	attempt 1 of 1 by 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488635.3925297	{}
01a2f9e1824272acb198f68a233acf89	dispatch	01a2f9e181b1708eb6f9cb7568ba7673	delivering	dead_letter	dispatch.dead_letter.max_attempts	exit code 1	[]	system	9dd259ef:313e8118	1799488635.4586074	{}
01a2f9e18246745ba6d6c1f208b7c156	schedule_run	83f49b2c-749d-4378-b75c-b3e2e7fb42c7	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488635.4625025	{}
01a2f9e182867525b1f1ba3cc4281feb	schedule_run	c5e0f3c8-96ad-4762-a48e-5e032da02a41	retry_wait	queued	run.queued.retry_due	backoff elapsed	[]	system	task_worker	1799488635.5262742	{}
01a2f9e182af705e9e75e53f7c283c2c	schedule_run	8c6f442f-77a5-4ec3-ae41-7e552fa34c72	running	timed_out	run.timed_out.deadline	the task took longer than its 0.1 s	[]	system	task_worker	1799488635.5672743	{}
01a2f9e182bc72e8bc9369d9b2211bfd	schedule_run	83f49b2c-749d-4378-b75c-b3e2e7fb42c7	running	failed	run.failed.contract_unmet	exit code 0, but the contract is not met: the check "false" ended with exit code 1	[]	system	task_worker	1799488635.580404	{}
01a2f9e182da77af8ae3e7217dbb1cc5	schedule_run	c5e0f3c8-96ad-4762-a48e-5e032da02a41	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488635.6106393	{}
01a2f9e182da77af8ae3e72264223473	schedule_run	f2c5393a-c789-4ffb-a1af-137561e13773	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488635.610705	{}
01a2f9e1830e76adadac405fa6c62b2e	schedule_run	c5e0f3c8-96ad-4762-a48e-5e032da02a41	running	retry_wait	run.retry_wait.backoff	failure 2 of 3 (exit code 1): next attempt in 0.0 s	[]	system	task_worker	1799488635.6629834	{}
01a2f9e1833d70229299b356efa4977a	schedule_run	c5e0f3c8-96ad-4762-a48e-5e032da02a41	retry_wait	queued	run.queued.retry_due	backoff elapsed	[]	system	task_worker	1799488635.7098973	{}
01a2f9e1836173a8b77309fafc07860e	schedule_run	c5e0f3c8-96ad-4762-a48e-5e032da02a41	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488635.7456055	{}
01a2f9e183a8762b988f7998ed9af59e	schedule_run	b403544f-911b-4519-afef-dea8257981c6	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488635.8160722	{}
01a2f9e183a575239d316dac3a722e0e	schedule_run	f2c5393a-c789-4ffb-a1af-137561e13773	running	failed	run.failed.exit_nonzero	step 2: exit code 1	[]	system	task_worker	1799488635.813288	{}
01a2f9e183aa7315b687861d7ebdf269	schedule_run	c5e0f3c8-96ad-4762-a48e-5e032da02a41	running	failed	run.failed.exit_nonzero	exit code 1	[]	system	task_worker	1799488635.818949	{}
01a2f9e1843871ada3840cfae3cbc1b4	schedule_run	b403544f-911b-4519-afef-dea8257981c6	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488635.9608603	{}
01a2f9e1847272e280fd9c62a579bcbe	schedule_run	f1a787bf-1698-4670-b4b6-3c467c0519d2	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488636.0181718	{}
01a2f9e1853a72929cadd4d48cd24048	schedule_run	2c07b62c-7e2b-41f3-a323-f2fc3054e49c	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488636.2183623	{}
01a2f9e18625717e9e3437ea1c495eff	schedule_run	82836a6a-6e67-4d8d-b05b-95042798658e	queued	skipped	run.skipped.expired	expired before it started	[]	system	task_worker	1799488636.4537895	{}
01a2f9e186c676288f3babec755dd80a	schedule_run	2c29d3bf-0e5e-448a-9746-1582b7b0d8e4	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488636.6140673	{}
01a2f9e186c676288f3babedce6ba7b0	schedule_run	e70c1ffe-1d68-44f8-bd7f-24af50827e51	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488636.6142051	{}
01a2f9e187437370936a37073e520821	schedule_run	e70c1ffe-1d68-44f8-bd7f-24af50827e51	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488636.739069	{}
01a2f9e1875b70ffa0123f66878aa52d	schedule_run	2c29d3bf-0e5e-448a-9746-1582b7b0d8e4	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488636.763274	{}
01a2f9e1885f770381c5fa5b4b5714a6	schedule_run	f5ba973e-7ce7-448c-ade8-6702f62b1030	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488637.0239623	{}
01a2f9e189c677819fce0106fb30f700	schedule_run	f1a787bf-1698-4670-b4b6-3c467c0519d2	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488637.382082	{}
01a2f9e18a9572d8809a404f8f830de1	schedule_run	2c07b62c-7e2b-41f3-a323-f2fc3054e49c	running	failed	run.failed.exit_nonzero	exit code 1	[]	system	task_worker	1799488637.589627	{}
01a2f9e18c5b75c4b87edebcfd6306fa	schedule_run	f5ba973e-7ce7-448c-ade8-6702f62b1030	running	completed	run.completed.ok	task execution completed	[]	system	task_worker	1799488638.0433905	{}
01a2f9e18c80762581da0c1605471165	schedule_run	97cfd7b5-0558-4781-8a17-55869bbdff9a	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488638.0808778	{}
01a2f9e18e71752d80b78ff768e4c5df	schedule_run	97cfd7b5-0558-4781-8a17-55869bbdff9a	running	completed	run.completed.ok	merged into leasehold-merged/main; check passed	[]	system	task_worker	1799488638.5777452	{}
01a2f9e18f4d74c1938eb1626030a82e	schedule_run	41dfa591-9e96-43d0-8db4-82220ce2f889	queued	cancelled	run.cancelled.orchestrator	task application cancelled before lease	[]	operator	user-a@host-a	1799488638.797948	{}
01a2f9e1983e70f5b6435082d6c27a34	schedule_run	e9e561b3-23ea-4a20-aec4-ca1f26c04976	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488641.0865424	{}
01a2f9e1987675a2b24a6ffbd32555c9	schedule_run	e9e561b3-23ea-4a20-aec4-ca1f26c04976	running	failed	run.failed.exit_nonzero	exit code -9	[]	system	task_worker	1799488641.14297	{}
01a2f9e1998a70639c4a44377fb5e499	schedule_run	8dd987b5-99bd-4eef-b322-0b36a0a6be6f	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488641.4183087	{}
01a2f9e1999e7235a3e948d6fd70b76e	schedule_run	8dd987b5-99bd-4eef-b322-0b36a0a6be6f	running	retry_wait	run.retry_wait.backoff	failure 1 of 2 (exit code 1): next attempt in 25660830.3 s	[]	system	task_worker	1799488641.4389586	{}
01a2f9e19a4e77e9b334ce6098b21a2f	schedule_run	e78de8dc-5a89-4d3d-ac22-93455593e8ba	queued	running	run.started.ok	claimed by host worker 9dd259ef:313e8118	[]	system	9dd259ef:313e8118	1799488641.6149528	{}
01a2f9e19ab1761cbb6dda569cad9824	schedule_run	153ac4cc-6128-439c-a327-78317d2f5057	queued	waiting_dependency	run.waiting_dependency.not_before	waiting for its start time	[]	operator	user-a@host-a	1799488641.713312	{}
01a2f9e19b9b75d7be5e1940e4795004	schedule_run	5a29e968-d616-408b-bc70-57e6c6a2d113	queued	waiting_dependency	run.waiting_dependency.tasks	waiting for its dependencies	[]	operator	user-a@host-a	1799488641.9472256	{}
\.


--
-- Data for Name: workers; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.workers (worker_id, advertised_capabilities, execution_targets, last_heartbeat_at, leased_run_id) FROM stdin;
9dd259ef:313e8118	["leasehold", "leasehold:formats", "leasehold:batches", "leasehold:option:merge", "leasehold:option:merge_repository", "leasehold:option:metric", "leasehold:option:network", "leasehold:option:no_prepare", "leasehold:option:output_file", "leasehold:option:repair", "leasehold:option:resumes", "leasehold:agents", "leasehold:worktrees", "leasehold:quotas", "leasehold:studio:9dd259ef", "leasehold:host:9dd259ef"]	["host"]	1799488634.1824412	\N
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


