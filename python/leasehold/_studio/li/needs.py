"""What an attempt needs of lionagi in order to resume. If something is missing, `li` runs unchanged."""

from __future__ import annotations

from ..patches import DB, Part

FLOW_KINDS = ("flow", "flow_yaml", "play")

CHECKPOINTS = "lionagi.cli.orchestrate._checkpoint:"
EVENTS = {
    "claude": "lionagi.providers.anthropic.claude_code:ndjson_from_cli",
    "codex": "lionagi.providers.openai.codex:ndjson_from_cli",
}
FANOUT = "lionagi.cli.orchestrate.fanout:"
FLOW = "lionagi.cli.orchestrate.flow:"
OPERATE = "lionagi.session.branch:Branch.operate"
SPAWN = "lionagi.operations.flow:ReactiveExecutor._accept_node"
STREAM = "lionagi.operations.run.run:run"

CALLS = Part(
    "Interrupted runs start over, and pay again",
    {STREAM: "branch instruction param"},
    {
        "lionagi._paths:RUNS_ROOT": None,
        "lionagi.cli._runs:_new_run_id": "",
        "lionagi.cli._runs:_RUN_ID_ENV_VAR": None,
        "lionagi.cli._runs:find_branch": "branch_id",
        "lionagi.cli.main:main": "",
        "lionagi.ln.concurrency.utils:SigtermInterrupt": None,
        "lionagi.protocols.messages:ActionRequest": None,
        "lionagi.protocols.messages:AssistantResponse": None,
        "lionagi.session.signal:_collect_branch_usage": "branch",
        DB + "list_sessions_for_invocation": "self invocation_id",
        DB + "update_status": None,
        OPERATE: None,
        **dict.fromkeys(EVENTS.values()),
    },
)
FLOWS = Part(
    "Interrupted flows, playbooks and fan-outs start over, and pay again",
    {FLOW + "resolve_checkpoint_target": "target"},
    {
        CHECKPOINTS + "CheckpointWriter._write_locked": "self",
        FANOUT + "_format_result_text": "worker_results synthesis_result",
        FLOW + "_format_result_text": "worker_results synthesis_result",
        FLOW + "_resume_flow": "target * retry_failed",
        SPAWN: "self child * emitter_id independent",
    },
)


def problem(kind: str) -> str | None:
    return CALLS.problem() or (FLOWS.problem() if kind in (*FLOW_KINDS, "fanout") else None)
