# SPDX-License-Identifier: Apache-2.0
"""Embeds, ranks and runs a job with the client that openapi-python-client made of a node's description: URL."""

import io
import json
import sys
import time

from rhizome_client import Client, models
from rhizome_client.api.jobs import get_job, read_job_results, submit_job
from rhizome_client.api.language_models import create_embeddings, rerank, rerank_at_root, tei_embed
from rhizome_client.api.mesh import get_mesh
from rhizome_client.types import File

TEXTS = ["a dog", "the cat"]
client = Client(sys.argv[1])

embeddings = create_embeddings.sync(client=client, body=models.EmbeddingRequest("embedding", TEXTS))
vectors = [entry.embedding for entry in embeddings.data]
assert vectors[0] != vectors[1], embeddings
assert tei_embed.sync(client=client, body=models.TeiEmbedBody(TEXTS, truncate=False)) == vectors

ranking = rerank.sync(client=client, body=models.RerankRequest("ranking", "Who sleeps?", TEXTS))
assert [result.index for result in ranking.results] == [1, 0], ranking
assert rerank.sync(client=client, body=models.RerankRequest("ranking", "Who sleeps?", [])).results == []
ranks = rerank_at_root.sync(client=client, body=models.TeiRerankRequest("Who sleeps?", TEXTS, return_text=True))
assert [rank.text for rank in ranks] == TEXTS[::-1], ranks

lines = "\n".join(json.dumps({"id": text, "text": text}) for text in TEXTS)
job = submit_job.sync(client=client, model="embedding", id="generated", body=File(io.BytesIO(lines.encode())))
assert isinstance(job, models.JobInfo), job
while job.done + job.failed < job.items:
    time.sleep(0.1)
    job = get_job.sync(job.id, client=client)
results = [json.loads(line) for line in read_job_results.sync(job.id, client=client).payload]
assert [(result["id"], result["outputs"][0]["data"]) for result in results] == list(zip(TEXTS, vectors, strict=True))

assert len(get_mesh.sync(client=client).nodes) == 2
