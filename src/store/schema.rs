//! The tables of both engines, written by hand. A test compares them with the migrations.

/// Declares the tables for Diesel, and lists them in `TABLES`.
macro_rules! tables {
    ($($table:ident $key:tt { $($column:ident -> $type:ident $(<$inner:ident>)?,)* })*) => {
        $(diesel::table!($table $key { $($column -> $type $(<$inner>)?,)* });)*

        /// The name of each table, with the name and the type of each column.
        pub(super) const TABLES: &[(&str, &[(&str, &str)])] =
            &[$((stringify!($table), &[$((stringify!($column), [$(stringify!($inner),)? stringify!($type)][0])),*])),*];
    };
}

tables! {
    schedule_runs (id) {
        id -> Text,
        schedule_id -> Nullable<Text>,
        invocation_id -> Nullable<Text>,
        trigger_context -> Json,
        action_kind -> Text,
        action_args -> Json,
        status -> Text,
        exit_code -> Nullable<Integer>,
        chain_parent_id -> Nullable<Text>,
        chain_depth -> Integer,
        fired_at -> Double,
        ended_at -> Nullable<Double>,
        error_detail -> Nullable<Text>,
        created_at -> Double,
        updated_at -> Nullable<Double>,
        status_reason_code -> Nullable<Text>,
        status_reason_summary -> Nullable<Text>,
        status_evidence_refs -> Nullable<Json>,
        queued_at -> Nullable<Double>,
        leased_by -> Nullable<Text>,
        lease_expires_at -> Nullable<Double>,
        concurrency_key -> Nullable<Text>,
        lease_attempts -> Integer,
        required_capabilities -> Nullable<Json>,
        execution_target -> Nullable<Text>,
        library_ref -> Nullable<Text>,
        library_content_hash -> Nullable<Text>,
    }

    status_transitions (id) {
        id -> Text,
        entity_type -> Text,
        entity_id -> Text,
        previous_status -> Nullable<Text>,
        status -> Text,
        reason_code -> Text,
        reason_summary -> Nullable<Text>,
        evidence_refs -> Nullable<Json>,
        source -> Text,
        actor -> Nullable<Text>,
        created_at -> Double,
        metadata -> Nullable<Json>,
    }

    workers (worker_id) {
        worker_id -> Text,
        advertised_capabilities -> Json,
        execution_targets -> Json,
        last_heartbeat_at -> Double,
        leased_run_id -> Nullable<Text>,
    }

    schema_meta (key) {
        key -> Text,
        value -> Text,
    }

    leasehold_meta (key) {
        key -> Text,
        value -> Text,
    }

    leasehold_tasks (task_id) {
        task_id -> Text,
        settings -> Nullable<Json>,
        variables -> Nullable<Json>,
        stdin -> Nullable<Binary>,
        cancel_requested_at -> Nullable<Double>,
        cancel_source -> Nullable<Text>,
        cancel_actor -> Nullable<Text>,
        lease_expiries -> Integer,
        failures -> Integer,
        wake_at -> Nullable<Double>,
        expires_at -> Nullable<Double>,
        name -> Nullable<Text>,
        named_at -> Nullable<Double>,
        home -> Nullable<Text>,
        home_until -> Nullable<Double>,
        not_before -> Nullable<Double>,
        not_after -> Nullable<Double>,
        submitter -> Nullable<Text>,
    }

    leasehold_attempts (task_id, attempt) {
        task_id -> Text,
        attempt -> Integer,
        owner -> Text,
        ended_at -> Double,
        ended_by -> Text,
        exit_code -> Nullable<Integer>,
        signal -> Nullable<Integer>,
        core_dumped -> Nullable<Integer>,
        user_seconds -> Nullable<Double>,
        system_seconds -> Nullable<Double>,
        max_rss_kib -> Nullable<BigInt>,
        leftovers -> Nullable<Integer>,
        input_tokens -> Nullable<BigInt>,
        output_tokens -> Nullable<BigInt>,
        cost_usd -> Nullable<Double>,
    }

    leasehold_keys (key) {
        key -> Text,
        payload_hash -> Text,
        task_id -> Text,
        created_at -> Double,
    }

    leasehold_pauses (scope, value) {
        scope -> Text,
        value -> Text,
        since -> Double,
        source -> Text,
        actor -> Text,
        reason -> Nullable<Text>,
    }

    leasehold_workers (worker_id) {
        worker_id -> Text,
        kinds -> Nullable<Json>,
        commands -> Nullable<Json>,
        lease_ttl -> Nullable<Double>,
        machine -> Nullable<Text>,
        trouble -> Nullable<Text>,
        left_at -> Nullable<Double>,
        concurrency -> Nullable<Integer>,
        wanted_concurrency -> Nullable<Integer>,
        host -> Nullable<Text>,
        version -> Nullable<Text>,
        committed_at -> Nullable<BigInt>,
        gpus -> Nullable<Text>,
        repositories -> Nullable<Text>,
        obstacles -> Nullable<Text>,
    }

    leasehold_steps (task_id, step) {
        task_id -> Text,
        step -> Integer,
        name -> Nullable<Text>,
        kind -> Text,
        attempt -> Integer,
        begun_at -> Double,
        ended_at -> Nullable<Double>,
        exit_code -> Nullable<Integer>,
        problem -> Nullable<Text>,
    }

    dispatch_outbox (id) {
        id -> Text,
        kind -> Text,
        deliver_to -> Text,
        payload -> Json,
        dedup_key -> Nullable<Text>,
        status -> Text,
        attempt -> Integer,
        max_attempts -> Integer,
        next_attempt_at -> Double,
        ack_required -> Integer,
        ack_token -> Nullable<Text>,
        session_id -> Nullable<Text>,
        schedule_run_id -> Nullable<Text>,
        last_error -> Nullable<Text>,
        created_at -> Double,
        expires_at -> Nullable<Double>,
        updated_at -> Nullable<Double>,
    }

    leasehold_events (number) {
        number -> BigInt,
        stamp -> BigInt,
        created_at -> Double,
        task_id -> Text,
        status -> Nullable<Text>,
        transition_id -> Nullable<Text>,
    }

    leasehold_event_transitions (transition_id) {
        transition_id -> Text,
        previous_status -> Nullable<Text>,
        status -> Text,
        reason_code -> Text,
        source -> Text,
        actor -> Nullable<Text>,
        created_at -> Double,
    }

    leasehold_transition_keys (task_id, key) {
        task_id -> Text,
        key -> Text,
        content_hash -> Text,
        transition_id -> Text,
        event_id -> Text,
        previous_status -> Text,
        status -> Text,
        created_at -> Double,
    }

    leasehold_dispatch_keys (dispatch_id, key) {
        dispatch_id -> Text,
        key -> Text,
        content_hash -> Text,
        transition_id -> Text,
        previous_status -> Text,
        status -> Text,
        created_at -> Double,
    }

    leasehold_limits (name) {
        name -> Text,
        slots -> Nullable<Integer>,
        closed_until -> Nullable<Double>,
        reason -> Nullable<Text>,
        probe_at -> Nullable<Double>,
        probe_id -> Nullable<Text>,
        openings -> Nullable<Integer>,
    }

    leasehold_quotas (name) {
        name -> Text,
        reserve_percent -> Nullable<Double>,
        spend_usd -> Nullable<Double>,
        used_percent -> Nullable<Double>,
        resets_at -> Nullable<Double>,
        read_at -> Nullable<Double>,
        billed_to -> Nullable<Text>,
        billed_until -> Nullable<Double>,
    }

    leasehold_dependencies (task_id, after_id) {
        task_id -> Text,
        after_id -> Text,
        must_complete -> Integer,
        ended_as -> Nullable<Text>,
    }

    leasehold_schedules (name) {
        name -> Text,
        cron -> Text,
        zone -> Text,
        catch_up -> Double,
        jitter -> Double,
        overlap -> Text,
        task -> Json,
        variables -> Nullable<Json>,
        stdin -> Nullable<Binary>,
        created_at -> Double,
        next_at -> Double,
        paused_at -> Nullable<Double>,
        fired_at -> Nullable<Double>,
        last_task_id -> Nullable<Text>,
        note -> Nullable<Text>,
    }

    leasehold_outputs (task_id, attempt) {
        task_id -> Text,
        attempt -> Integer,
        host -> Text,
        stdout -> Binary,
        stderr -> Binary,
        stdout_end -> Nullable<BigInt>,
        stderr_end -> Nullable<BigInt>,
    }

    leasehold_output_chunks (task_id, attempt, written) {
        task_id -> Text,
        attempt -> Integer,
        written -> BigInt,
        stdout_end -> BigInt,
        stderr_end -> BigInt,
        stored_at -> Double,
        host -> Text,
        format -> Nullable<Text>,
        last_line -> Binary,
        pieces -> Binary,
    }

    leasehold_agent_runs (task_id, attempt) {
        task_id -> Text,
        attempt -> Integer,
        ended_at -> Double,
        format -> Nullable<Text>,
        session -> Nullable<Text>,
        answer -> Nullable<Text>,
        denied -> Json,
        check_output -> Nullable<Text>,
        is_cut_short -> Integer,
        subject -> Nullable<Text>,
        payer -> Nullable<Text>,
    }

    leasehold_conversations (id) {
        id -> Text,
        session -> Text,
        host -> Nullable<Text>,
        directory -> Text,
        input_tokens -> BigInt,
        output_tokens -> BigInt,
        cost_usd -> Double,
    }

    leasehold_replies (task_id) {
        task_id -> Text,
        conversation -> Text,
    }

    leasehold_lineage (task_id) {
        task_id -> Text,
        parent_id -> Nullable<Text>,
        created_at -> Double,
        ended_as -> Nullable<Text>,
    }

    leasehold_removed_costs (task_id, number) {
        task_id -> Text,
        number -> Integer,
        ended_at -> Double,
        name -> Nullable<Text>,
        kind -> Nullable<Text>,
        input_tokens -> Nullable<BigInt>,
        output_tokens -> Nullable<BigInt>,
        cost_usd -> Nullable<Double>,
        needs -> Nullable<Text>,
        payer -> Nullable<Text>,
    }

    leasehold_worktrees (task_id) {
        task_id -> Text,
        attempt -> Integer,
        tree_id -> Text,
        host_id -> Text,
        host -> Text,
        repository -> Text,
        path -> Text,
        base -> Text,
        base_name -> Text,
        branch -> Nullable<Text>,
        head -> Text,
        is_committed -> Integer,
        files -> BigInt,
        insertions -> BigInt,
        deletions -> BigInt,
        state -> Text,
        kept_reason -> Nullable<Text>,
        kept_bytes -> Nullable<BigInt>,
        updated_at -> Double,
        diff -> Nullable<Json>,
        remote -> Nullable<Text>,
        imported_head -> Nullable<Text>,
        imported_branch -> Nullable<Text>,
        imported_host -> Nullable<Text>,
        imported_to -> Nullable<Text>,
        diff_base -> Nullable<Text>,
    }

    leasehold_bundles (commit_id) {
        commit_id -> Text,
        base -> Nullable<Text>,
        stored_at -> Double,
        data -> Binary,
    }

    leasehold_results (task_id) {
        task_id -> Text,
        next_id -> Nullable<Text>,
        merge_limit -> Nullable<Text>,
        merged_tip -> Nullable<Text>,
        discarded_at -> Nullable<Double>,
        examined_tips -> Nullable<Text>,
        rebuilt_on -> Nullable<Text>,
    }

    leasehold_missed_runs (schedule, last_at) {
        schedule -> Text,
        last_at -> Double,
        first_at -> Double,
        cron -> Text,
        zone -> Text,
        reason -> Text,
    }

    leasehold_batches (id) {
        id -> Text,
        name -> Text,
        description -> Text,
        column_names -> Json,
        created_at -> Double,
        limit_name -> Nullable<Text>,
        max_parallel -> Nullable<Integer>,
        halt_after -> Nullable<Integer>,
        old_failures -> Integer,
        is_halted -> Integer,
        notify -> Nullable<Json>,
        reopened -> Integer,
        ended_at -> Nullable<Double>,
        ended_as -> Nullable<Text>,
        submitter -> Nullable<Text>,
        repository -> Nullable<Text>,
        appended_at -> Nullable<Double>,
        notes -> Nullable<Json>,
        rules -> Nullable<Json>,
        last_settings -> Nullable<Json>,
    }

    leasehold_batch_tasks (batch_id, number) {
        batch_id -> Text,
        number -> Integer,
        task_id -> Text,
        status -> Text,
        parameters -> Json,
        discarded_id -> Nullable<Text>,
        follows -> Nullable<Integer>,
        source -> Nullable<Text>,
        withdrawn_id -> Nullable<Text>,
    }

    leasehold_submitters (submitted_at) {
        submitted_at -> Double,
        submitter -> Text,
    }

    leasehold_batch_cancels (batch_id) {
        batch_id -> Text,
        source -> Text,
        actor -> Text,
    }

    leasehold_task_pauses (id) {
        id -> Text,
        since -> Double,
        source -> Text,
        actor -> Text,
        reason -> Nullable<Text>,
    }

    leasehold_task_results (task_id) {
        task_id -> Text,
        fields -> Json,
    }

    leasehold_provenance (task_id, attempt) {
        task_id -> Text,
        attempt -> Integer,
        facts -> Json,
    }

    leasehold_code (batch_id, id) {
        batch_id -> Text,
        id -> Text,
        seen_at -> Double,
        facts -> Json,
    }

    leasehold_kept_runs (batch_id, number, task_id) {
        batch_id -> Text,
        number -> Integer,
        task_id -> Text,
        facts -> Json,
    }
}

diesel::allow_tables_to_appear_in_same_query!(leasehold_workers, workers);
diesel::allow_tables_to_appear_in_same_query!(
    leasehold_agent_runs,
    leasehold_attempts,
    leasehold_tasks,
    schedule_runs
);
diesel::allow_tables_to_appear_in_same_query!(leasehold_dependencies, leasehold_lineage);
diesel::allow_tables_to_appear_in_same_query!(leasehold_dependencies, schedule_runs);
diesel::allow_tables_to_appear_in_same_query!(leasehold_results, schedule_runs);
diesel::allow_tables_to_appear_in_same_query!(leasehold_provenance, schedule_runs);
diesel::allow_tables_to_appear_in_same_query!(leasehold_replies, schedule_runs);
diesel::allow_tables_to_appear_in_same_query!(leasehold_results, leasehold_batch_tasks);
diesel::allow_tables_to_appear_in_same_query!(leasehold_batch_tasks, schedule_runs);
