# SPDX-License-Identifier: Apache-2.0
"""The table of `deploy/bench wide`, in the current folder: score_table.py make ROWS | score | compare.

Uses nothing of Rhizome.
"""

import sys

import numpy as np
import pandas as pd
import xgboost

COLUMNS = [f"measure_{index}" for index in range(20)]
TRAINING_ROWS = 20_000
SCORE_TOLERANCE = 1e-5


def make(rows: int) -> None:
    """Writes rows.csv, with four decimals and one empty cell in a hundred, and the model trees.json."""
    random = np.random.default_rng(1)
    values = (random.normal(size=(rows, len(COLUMNS))) * np.geomspace(1, 1000, len(COLUMNS))).round(4)
    labels = values[:, 0] * values[:, 1] + values[:, 10] / 40 + random.normal(size=rows) > 0
    values[random.random(values.shape) < 0.01] = np.nan
    table = pd.DataFrame(values, columns=COLUMNS)
    model = xgboost.XGBClassifier(n_estimators=200, random_state=1)
    model.fit(table[:TRAINING_ROWS], labels[:TRAINING_ROWS].astype(int))
    model.save_model("trees.json")
    table.to_csv("rows.csv", index=False)


def score() -> None:
    """Does what a user does without Rhizome."""
    model = xgboost.XGBClassifier()
    model.load_model("trees.json")
    table = pd.read_csv("rows.csv")
    probabilities = model.predict_proba(table)
    table["result"] = probabilities.argmax(axis=1)
    table["score"] = probabilities.max(axis=1)
    table.to_csv("by-script.csv", index=False)


def compare() -> None:
    """Prints the number of rows in which the job and the script differ. A tie may have either label."""
    job, script = pd.read_csv("by-job.csv"), pd.read_csv("by-script.csv")
    same_cells = np.isclose(job[COLUMNS], script[COLUMNS], rtol=1e-12, equal_nan=True).all(axis=1)
    same_score = (job["score"] - script["score"]).abs() <= SCORE_TOLERANCE
    same_label = (job["result"] == script["result"]) | (script["score"] <= 0.5 + SCORE_TOLERANCE)
    print(int((~(same_cells & same_score & same_label)).sum()))


if __name__ == "__main__":
    if sys.argv[1] == "make":
        make(int(sys.argv[2]))
    else:
        {"score": score, "compare": compare}[sys.argv[1]]()
