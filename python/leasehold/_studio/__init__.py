"""Routes the runs of lionagi Studio through the queue. ARCHITECTURE.md describes the steps of a run."""

import logging
from typing import Any

Json = dict[str, Any]
# The prefix of idempotency keys and limits, as in src/studio/mod.rs.
PREFIX = "studio:"

# Studio configures no other logger that prints INFO.
log = logging.getLogger("uvicorn.error")
