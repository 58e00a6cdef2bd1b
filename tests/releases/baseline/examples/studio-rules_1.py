from leasehold.studio import lifespan
from lionagi.studio.app import app

app.router.lifespan_context = lifespan
