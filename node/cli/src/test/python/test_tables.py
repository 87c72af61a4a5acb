# SPDX-License-Identifier: Apache-2.0
"""Converts models of tables, and compares their answers for real rows with the originals'.

Needs onnxruntime and the packages of convert/tables.txt, with that folder on PYTHONPATH. `.ci/nightly import` runs it.
"""

import tempfile
import unittest
from pathlib import Path
from typing import Any

import convert
import estimators
import joblib
import lightgbm
import numpy
import onnxruntime
import xgboost
from job import TOLERANCE, Job
from onnxruntime.capi.onnxruntime_pybind11_state import InvalidArgument
from sklearn import calibration, compose, datasets, ensemble, feature_selection, impute, linear_model, preprocessing
from sklearn.discriminant_analysis import LinearDiscriminantAnalysis
from sklearn.neighbors import KNeighborsClassifier
from sklearn.pipeline import make_pipeline

NUMBERS, PROGRESS = datasets.load_diabetes(return_X_y=True, as_frame=True, scaled=False)
STAGES = numpy.digitize(PROGRESS, [100, 200])
RANDOM = numpy.random.default_rng(1)
WITH_GAPS = NUMBERS.mask(RANDOM.random(NUMBERS.shape) < 0.1)
CITIES = numpy.array(["Oslo", "Köln", "Rome", "Bern"])
WITH_CITIES = NUMBERS.assign(city=CITIES[STAGES + RANDOM.integers(0, 2, len(STAGES))])
TYPES = {"tensor(float)": "float32", "tensor(double)": "float64", "tensor(string)": "object"}
QUIET = onnxruntime.RunOptions()
QUIET.log_severity_level = 4


def forest() -> Any:
    return ensemble.RandomForestClassifier(9, random_state=1)


def light_trees() -> Any:
    return lightgbm.LGBMRegressor(n_estimators=30, n_jobs=1, verbose=-1)


class TablesTest(unittest.TestCase):
    def convert(self, model: Any, samples: str = "") -> tuple[Job, dict[str, Any]]:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        job = Job(folder / "model.joblib", folder, trusts_code=True, takes_any_version=False)
        joblib.dump(model, job.source)
        if samples:
            job.samples = folder / "rows.csv"
            job.samples.write_text(samples)
        return job, convert.run("pickle", job)

    def check(self, model: Any, table: Any = NUMBERS, target: Any = PROGRESS) -> None:
        job, result = self.convert(model.fit(table, target))
        self.assertEqual(result["outcome"], "converted", result)
        session = onnxruntime.InferenceSession(job.onnx_file)
        inputs = {
            one.name: numpy.array(table if one.name == "X" else table[[one.name]], TYPES[one.type])
            for one in session.get_inputs()
        }
        expected = getattr(model, "predict_proba", model.predict)(table)
        numpy.testing.assert_allclose(session.run(None, inputs)[-1].squeeze(), expected, rtol=0, atol=TOLERANCE)

    def test_a_missing_value_takes_the_side_that_a_tree_has_learnt(self) -> None:
        self.check(forest(), WITH_GAPS, STAGES)
        self.check(ensemble.ExtraTreesRegressor(3, random_state=1), WITH_GAPS)
        self.check(calibration.CalibratedClassifierCV(forest(), cv=2), WITH_GAPS, STAGES)

    def test_a_calibration_takes_the_scores_that_scikit_learn_takes(self) -> None:
        boosted = xgboost.XGBClassifier(n_estimators=9, n_jobs=1)
        for inner in forest(), boosted, linear_model.RidgeClassifier(), LinearDiscriminantAnalysis():
            for method in "sigmoid", "isotonic", "temperature":
                for target in STAGES, STAGES > 0:
                    with self.subTest(inner=type(inner).__name__, method=method, classes=len(set(target))):
                        self.check(calibration.CalibratedClassifierCV(inner, method=method, cv=2), NUMBERS, target)

    def test_a_scaled_value_stays_on_its_side_of_a_threshold(self) -> None:
        scaler = preprocessing.StandardScaler()
        self.check(make_pipeline(scaler, light_trees()))
        self.check(make_pipeline(preprocessing.PowerTransformer(), xgboost.XGBRegressor(n_jobs=1)), NUMBERS - 30)
        self.check(make_pipeline(scaler, ensemble.HistGradientBoostingRegressor(max_iter=9)), WITH_GAPS)
        self.check(make_pipeline(feature_selection.SelectKBest(k=4), scaler, forest()), NUMBERS, STAGES)

    def test_histogram_boosting_keeps_its_loss_and_categories(self) -> None:
        table = WITH_CITIES.astype({"city": "category"})
        self.check(ensemble.HistGradientBoostingRegressor(max_iter=9, loss="poisson"))
        self.check(ensemble.HistGradientBoostingClassifier(max_iter=9), table, STAGES)

    def test_steps_give_the_originals_features(self) -> None:
        for step in (
            preprocessing.PowerTransformer("box-cox"),
            preprocessing.KBinsDiscretizer(),
            preprocessing.QuantileTransformer(n_quantiles=50),
            preprocessing.FunctionTransformer(numpy.log1p),
        ):
            with self.subTest(step):
                self.check(make_pipeline(impute.SimpleImputer(), step, linear_model.Ridge()), WITH_GAPS)

    def test_a_target_encoder_takes_texts(self) -> None:
        columns = compose.make_column_transformer((preprocessing.TargetEncoder(), ["city"]), remainder="passthrough")
        self.check(make_pipeline(columns, forest()), WITH_CITIES, STAGES)

    def test_a_transformed_target_is_restored(self) -> None:
        trees = xgboost.XGBRegressor(n_estimators=9, n_jobs=1)
        self.check(compose.TransformedTargetRegressor(trees, func=numpy.log1p, inverse_func=numpy.expm1))
        self.check(compose.TransformedTargetRegressor(trees, transformer=preprocessing.StandardScaler()))

    def test_a_row_gets_the_neighbours_of_the_original_or_is_refused(self) -> None:
        random = numpy.random.default_rng(2)
        for metric, algorithm in [
            *[(name, "auto") for name in ("manhattan", "chebyshev", "cosine", "minkowski")],
            *[("euclidean", name) for name in ("brute", "kd_tree", "ball_tree")],
        ]:
            for weights, step in (("uniform", 1), ("uniform", 0.1), ("distance", 0.1)):
                with self.subTest(metric=metric, algorithm=algorithm, weights=weights, step=step):
                    table, rows = (step * random.integers(0, 30, (300, 3)) for _ in range(2))
                    power = 3 if metric == "minkowski" else 2
                    model = KNeighborsClassifier(weights=weights, metric=metric, algorithm=algorithm, p=power)
                    job, _ = self.convert(model.fit(table, table[:, 0] + random.normal(0, 5 * step, 300) > 15 * step))
                    session = onnxruntime.InferenceSession(job.onnx_file)
                    refused = 0
                    for row in rows.astype(float):
                        try:
                            label, probabilities = session.run(None, {"X": row[None]}, QUIET)
                        except InvalidArgument as error:
                            self.assertRegex(str(error), r"Name:'/refuse_tie\d+'.*idx=1 ")
                            refused += 1
                            continue
                        self.assertEqual(label, model.predict([row]))
                        numpy.testing.assert_allclose(probabilities, model.predict_proba([row]), atol=TOLERANCE)
                    self.assertLess(refused, 150 if metric == "chebyshev" else 100)

    def test_classifiers_vote(self) -> None:
        voters = [("deep", forest()), ("flat", forest().set_params(max_depth=2))]
        self.check(ensemble.VotingClassifier(voters, voting="soft"), NUMBERS, STAGES)

    def test_the_users_rows_are_found_by_their_header(self) -> None:
        model = linear_model.Ridge().fit(NUMBERS[["age", "bmi"]], PROGRESS)
        notes = self.convert(model, "id;bmi;age\na;21,5;30\nb;n/a;40\n")[1]["notes"]
        self.assertEqual(notes, ["2 rows of --samples are compared; the original refuses 1 of them"])
        self.assertIn("a column named 'bmi'", self.convert(model, "age\n30\n")[1]["message"])

    def test_a_compressed_pickle_tells_its_release(self) -> None:
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "model"
        for compression in (0, "zlib", "gzip", "bz2", "xz", "lzma"):
            for protocol in (2, 5):
                joblib.dump({"_sklearn_version": "1.4.1.post1"}, file, compression, protocol)
                self.assertEqual(estimators.release_that_saved(file), "1.4.1.post1")

    def test_the_model_in_a_dict_is_named(self) -> None:
        self.assertIn("save the entry 'model'", self.convert({"version": 1, "model": forest()})[1]["message"])


if __name__ == "__main__":
    unittest.main()
