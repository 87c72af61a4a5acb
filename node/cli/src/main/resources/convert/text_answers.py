# SPDX-License-Identifier: Apache-2.0
"""The answers of text models, from the library's own tokenizer and network, with one text in each call."""

import functools
import re
from typing import Any

import numpy
import torch
from job import Job
from networks import Network, Tensors, to_classes

MAX_ANSWER_TOKENS = 15
# A tokenizer without a limit states one of 10^30.
MAX_STATED_TOKENS = 1_000_000
DEFAULT_TOKENS = 512


@functools.cache
def load_ranker(job: Job) -> Any:
    import sentence_transformers

    loading = {"dtype": torch.float32, "attn_implementation": "eager"}
    return sentence_transformers.CrossEncoder(
        str(job.source), device="cpu", trust_remote_code=job.trusts_code, model_kwargs=loading
    )


class Reader:
    def __init__(self, network: Network, tokenizer: Any, labels: list[str]) -> None:
        self.network = network
        self.tokenizer = tokenizer
        self.labels = labels
        positions = getattr(network.model.config, "max_position_embeddings", None) or 0
        # RoBERTa's positions begin after the id of its padding token.
        skipped = getattr(getattr(network.model.base_model, "embeddings", None), "padding_idx", -1) + 1
        limits = [tokenizer.model_max_length, positions - skipped]
        self.limit = min((limit for limit in limits if 0 < limit < MAX_STATED_TOKENS), default=DEFAULT_TOKENS)

    def run(self, *texts: str) -> tuple[Any, Tensors]:
        tokens = self.tokenizer(*texts, truncation=True, max_length=self.limit, return_tensors="pt")
        return tokens, self.network.answer(tokens)

    def classify(self, texts: list[str], problem_type: str | None) -> Tensors:
        logits = torch.cat([self.run(text)[1]["logits"] for text in texts])
        if problem_type == "regression" and len(self.labels) == 1:
            return {"score": logits[:, 0].numpy()}
        return to_classes(logits, self.labels, problem_type)

    def find_entities(self, text: str) -> list[dict[str, Any]]:
        """Gives each word the class of its first token, and joins neighbours of one class."""
        tokens, outputs = self.run(text)
        scores = outputs["logits"][0].softmax(-1)
        groups: list[tuple[str, list[tuple[Any, float]]]] = []
        for word in dict.fromkeys(word for word in tokens.word_ids() if word is not None):
            best = scores[tokens.word_to_tokens(word).start].max(-1)
            label = self.labels[best.indices.item()]
            name = re.sub("^[BI]-", "", label)
            if not groups or groups[-1][0] != name or label.startswith("B-"):
                groups.append((name, []))
            groups[-1][1].append((tokens.word_to_chars(word), best.values.item()))
        return [
            {
                "label": name,
                "score": sum(score for _, score in words) / len(words),
                "start": words[0][0].start,
                "end": words[-1][0].end,
            }
            for name, words in groups
            if name != "O"
        ]

    def answer(self, question: str, texts: list[str]) -> Tensors:
        passages = [self.find_passage(question, text) for text in texts]
        scores = numpy.array([score for _, score in passages], numpy.float32)
        return {"answer": [passage for passage, _ in passages], "score": scores}

    def find_passage(self, question: str, text: str) -> tuple[str, float]:
        """Returns the likeliest passage in whole words. The first token stands for no answer."""
        tokens, outputs = self.run(question, text)
        in_text = torch.tensor([part == 1 for part in tokens.sequence_ids()])
        outside = ~in_text
        outside[0] = False
        starts, ends = (
            outputs[name][0].masked_fill(outside, -torch.inf).softmax(-1) * in_text
            for name in ("start_logits", "end_logits")
        )
        spans = torch.outer(starts, ends).triu().tril(MAX_ANSWER_TOKENS - 1)
        first, last = (
            tokens.word_to_chars(tokens.token_to_word(token), sequence_index=1)
            for token in divmod(int(spans.argmax()), len(ends))
        )
        return text[first.start : last.end], spans.max().item()
