# SPDX-License-Identifier: Apache-2.0
"""Writes neighbours/: models as release 0.6 converted them, and scikit-learn's answers to further rows."""

import importlib
import json
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import numpy
from sklearn.neighbors import KNeighborsClassifier, KNeighborsRegressor

HERE = Path(__file__).resolve().parent
work = Path(tempfile.mkdtemp())
sources = ["git", "archive", "3c4a2c8:node/cli/src/main/resources/convert"]
archive = subprocess.run(sources, cwd=HERE.parents[5], check=True, capture_output=True).stdout
subprocess.run(["tar", "-x"], cwd=work, input=archive, check=True)
sys.path.insert(0, str(work))
estimators, jobs = importlib.import_module("estimators"), importlib.import_module("job")

# Tenths far from 0 are tied only up to rounding.
random = numpy.random.default_rng(1)
points, rows = ((random.integers(0, 30, (count, 2)) + 200) / 10 for count in (120, 300))
targets = (points[:, 0] + random.normal(0, 0.5, len(points)) > 21.5).astype(int)
samples = work / "samples.csv"
samples.write_text("x0,x1\n20.01,20.37\n", encoding="utf-8")
answers = {"rows": rows.tolist()}
(HERE / "neighbours").mkdir(exist_ok=True)
for name, model in {
    "plain": KNeighborsClassifier(3),
    "weighted": KNeighborsClassifier(2, weights="distance"),
    "regressor": KNeighborsRegressor(3),
    "manhattan": KNeighborsClassifier(3, metric="manhattan"),
}.items():
    job = jobs.Job(work, work / name, True, True, samples)
    estimators.Conversion(job, model.fit(points, targets)).run()
    shutil.copy(job.onnx_file, HERE / "neighbours" / f"{name}.onnx")
    regresses = isinstance(model, KNeighborsRegressor)
    values = model.predict(rows) if regresses else model.predict_proba(rows)[:, 1]
    answers[name] = numpy.round(values, 6).tolist()

# No tie decides any of these rows: Unix times of one point a minute, and twins of points on a grid.
times = numpy.column_stack([1.7e9 + 60 * numpy.arange(120), numpy.zeros(120)])
grid = numpy.unique(random.integers(0, 12, (90, 2)), axis=0).astype(float)
for name, model, known, asked in [
    ("times", KNeighborsRegressor(5), times, times[::4] + numpy.array([17, 0])),
    ("twins", KNeighborsRegressor(3, weights="distance"), grid, grid),
]:
    samples.write_text(f"x0,x1\n{known[0, 0] + 0.01},0.37\n", encoding="utf-8")
    job = jobs.Job(work, work / name, True, True, samples)
    estimators.Conversion(job, model.fit(known, random.integers(0, 10, len(known)) / 10)).run()
    shutil.copy(job.onnx_file, HERE / "neighbours" / f"{name}.onnx")
    answers[f"{name} rows"] = asked.tolist()
    answers[name] = numpy.round(model.predict(asked), 6).tolist()
(HERE / "neighbours" / "answers.json").write_text(json.dumps(answers) + "\n", encoding="utf-8")
shutil.rmtree(work)
