# SPDX-License-Identifier: Apache-2.0
"""Fits a random pipeline to a random table for each seed, and converts it. TableSearchTest judges the results.

    search_tables.py OUT SEED...

Writes OUT/SEED/ as convert.py does, and beside that truth.json: the library's answers for rows that the conversion has
not seen. Needs the packages of convert/tables.txt, with that folder on PYTHONPATH.
"""

import json
import random
import sys
import warnings
from pathlib import Path
from typing import Any

import convert
import joblib
import lightgbm
import numpy
import pandas
import xgboost
from job import Job
from sklearn import (
    calibration,
    cluster,
    compose,
    decomposition,
    discriminant_analysis,
    ensemble,
    feature_selection,
    impute,
    linear_model,
    model_selection,
    multiclass,
    naive_bayes,
    neighbors,
    neural_network,
    preprocessing,
    svm,
    tree,
)
from sklearn.feature_extraction import text
from sklearn.pipeline import make_pipeline, make_union

TRAINING_ROWS = 150
ROWS = 220
WORDS = (
    "good bad late refund the not ΑΠΑΙΣΙΟΣ καλός ΟΔΟΣ İptal ILIK Straße ПЛОХО хорошо 返金 ممتاز café x2 don't".split()
)
NUMBERS = {
    "date": lambda draw: 20260100 + draw.randint(1, 31),
    "seconds": lambda draw: 1769817600 + draw.randint(0, 5000),
    "hour_sin": lambda draw: numpy.sin(2 * numpy.pi * draw.randrange(24) / 24),
    "price": lambda draw: round(draw.lognormvariate(3, 1), 2),
    "age": lambda draw: draw.randint(18, 80),
    "latitude": lambda draw: draw.gauss(52.52, 0.0001),
    "change": lambda draw: draw.gauss(0, 1),
}
# The known values of each column, and an unseen one.
CATEGORIES = {
    "city": (["Oslo", "Köln", "San José", "東京", "oslo"], "OSLO"),
    "postcode": (["01067", "1067", "99084"], "001067"),
    "article": ([4006381333931 + 2 * step for step in range(5)], 4006381333932),
    "account": ([2**60 + 2 * step for step in range(4)], 2**60 + 1),
    "dose": ([0.1, 0.25, 1.7], 0.1000000001),
    "member": ([True, False], True),
}


def number_steps(draw: random.Random) -> list[Any]:
    first = [
        preprocessing.StandardScaler(),
        preprocessing.StandardScaler(with_mean=False),
        preprocessing.RobustScaler(),
        preprocessing.MinMaxScaler(clip=draw.random() < 0.5),
        preprocessing.MaxAbsScaler(),
        preprocessing.FunctionTransformer(draw.choice([numpy.log1p, numpy.log, numpy.sqrt, numpy.abs])),
        make_pipeline(preprocessing.StandardScaler(), preprocessing.PowerTransformer()),
        preprocessing.QuantileTransformer(n_quantiles=20),
        preprocessing.KBinsDiscretizer(4, encode=draw.choice(["ordinal", "onehot", "onehot-dense"])),
        make_union(preprocessing.StandardScaler(), preprocessing.Binarizer(threshold=0.5)),
    ]
    second = [
        decomposition.PCA(2, whiten=draw.random() < 0.5),
        decomposition.TruncatedSVD(2),
        preprocessing.PolynomialFeatures(),
        preprocessing.Normalizer(draw.choice(["l1", "l2", "max"])),
        feature_selection.SelectKBest(feature_selection.f_regression, k=2),
        feature_selection.VarianceThreshold(),
    ]
    imputer = impute.SimpleImputer(strategy=draw.choice(["mean", "median"]), add_indicator=draw.random() < 0.3)
    chances = [(imputer, 0.4), (draw.choice(first), 0.7), (draw.choice(second), 0.3)]
    return [step for step, chance in chances if draw.random() < chance]


def category_steps(draw: random.Random) -> list[Any]:
    encoders = [
        preprocessing.OneHotEncoder(drop=draw.choice([None, "first", "if_binary"])),
        preprocessing.OneHotEncoder(handle_unknown="ignore"),
        preprocessing.OneHotEncoder(handle_unknown="infrequent_if_exist", max_categories=3),
        preprocessing.OrdinalEncoder(),
        preprocessing.OrdinalEncoder(handle_unknown="use_encoded_value", unknown_value=-1),
        preprocessing.TargetEncoder(cv=2),
    ]
    return [impute.SimpleImputer(strategy="most_frequent")] * (draw.random() < 0.3) + [draw.choice(encoders)]


def vectorizer(draw: random.Random) -> Any:
    return draw.choice([text.TfidfVectorizer, text.CountVectorizer])(
        lowercase=draw.random() < 0.8,
        binary=draw.random() < 0.2,
        ngram_range=(1, draw.choice([1, 2])),
        stop_words=draw.choice([None, "english"]),
        token_pattern=draw.choice([r"(?u)\b\w\w+\b"] * 3 + [r"[\w']+", r"\S+"]),
        max_features=30,
    )


def booster(draw: random.Random, role: str) -> Any:
    return draw.choice(
        [
            getattr(lightgbm, "LGBM" + role)(n_estimators=6, min_child_samples=5, num_leaves=8, n_jobs=1, verbose=-1),
            getattr(xgboost, "XGB" + role)(n_estimators=6, max_depth=3, n_jobs=1, enable_categorical=True),
            getattr(ensemble, "HistGradientBoosting" + role)(max_iter=4, min_samples_leaf=5, max_depth=3, max_bins=32),
        ]
    )


def estimator(draw: random.Random, role: str) -> Any:
    ensembles = ["RandomForest", "ExtraTrees", "GradientBoosting", "AdaBoost", "Bagging"]
    choices = [getattr(ensemble, name + role)(n_estimators=4) for name in ensembles] + [booster(draw, role)] * 5
    choices += [
        getattr(tree, "DecisionTree" + role)(max_depth=6),
        getattr(neural_network, "MLP" + role)(
            hidden_layer_sizes=[6], activation=draw.choice(["relu", "tanh"]), max_iter=9
        ),
        getattr(neighbors, "KNeighbors" + role)(weights=draw.choice(["uniform", "distance"])),
    ]
    if role == "Regressor":
        linear = [linear_model.LinearRegression(), linear_model.Ridge(), linear_model.Lasso(0.01)]
        return draw.choice([*choices, *linear, linear_model.PoissonRegressor(max_iter=9), svm.SVR(max_iter=500)])
    choices += [
        linear_model.LogisticRegression(max_iter=20),
        linear_model.LogisticRegression(solver="newton-cholesky", max_iter=9),
        linear_model.SGDClassifier(draw.choice(["hinge", "log_loss", "modified_huber"]), max_iter=9),
        linear_model.RidgeClassifier(),
        discriminant_analysis.LinearDiscriminantAnalysis(),
        svm.LinearSVC(max_iter=20),
        svm.SVC(max_iter=500),
        naive_bayes.GaussianNB(),
        draw.choice([naive_bayes.MultinomialNB(), naive_bayes.BernoulliNB(), naive_bayes.ComplementNB()]),
    ]
    return draw.choice(choices)


def combine(draw: random.Random, steps: list[Any], role: str) -> Any:
    last = estimator(draw, role)
    plain = make_pipeline(*steps, last) if steps else last
    if draw.random() < 0.7:
        return plain
    members = [("one", last), ("other", estimator(draw, role))]
    choices = [
        make_pipeline(*steps, getattr(ensemble, "Voting" + role)(members, weights=[2, 1])),
        make_pipeline(*steps, getattr(ensemble, "Stacking" + role)(members, cv=2)),
    ]
    if role == "Regressor":
        choices += [
            compose.TransformedTargetRegressor(plain, func=numpy.log1p, inverse_func=numpy.expm1),
            make_pipeline(*steps, cluster.KMeans(3, n_init=1)),
            make_pipeline(*steps, draw.choice([ensemble.IsolationForest(n_estimators=2), svm.OneClassSVM()])),
        ]
    else:
        method = draw.choice(["sigmoid", "isotonic", "temperature"])
        choices += [
            make_pipeline(*steps, ensemble.VotingClassifier(members, voting="soft")),
            make_pipeline(*steps, multiclass.OneVsRestClassifier(last)),
            *[calibration.CalibratedClassifierCV(plain, method=method, cv=2)] * 2,
            *[model_selection.TunedThresholdClassifierCV(plain, cv=2, thresholds=8)] * 2,
        ]
    return draw.choice(choices)


def draw_value(draw: random.Random, name: str) -> Any:
    if name == "review":
        return " ".join(draw.choice([str, str.upper, str.title])(word) for word in draw.sample(WORDS, 4))
    return NUMBERS[name](draw) if name in NUMBERS else draw.choice(CATEGORIES[name][0])


def fit(draw: random.Random) -> tuple[Any, Any]:
    form = draw.choices(["numbers", "columns", "categorical"], [4, 5, 1])[0]
    numbers = draw.sample(list(NUMBERS), 3)
    categories = [] if form == "numbers" else draw.sample(list(CATEGORIES), draw.randint(1, 2))
    texts = ["review"] * (form == "columns" and draw.random() < 0.35)
    names = numbers + categories + texts
    table = pandas.DataFrame({name: [draw_value(draw, name) for _ in range(ROWS)] for name in names})
    target = sum(numpy.sin(table[name].rank(pct=True) * draw.uniform(2, 9)) + 1.5 for name in table)
    for name in numbers + categories:
        if draw.random() < 0.12 and name not in ("account", "member"):
            table[name] = table[name].mask(numpy.random.random(ROWS) < 0.1)
    role = draw.choice(["Classifier", "Regressor"])
    if role == "Classifier":
        labels = draw.choice([[0, 1], [0, 1, 2], ["no", "yes"], ["low", "mid", "high"], [False, True], [1.0, 5.0]])
        target = numpy.array(labels)[pandas.qcut(target, len(labels), labels=False)]
    if form == "categorical":
        model, table = booster(draw, role), table.astype(dict.fromkeys(categories, "category"))
    elif form == "numbers":
        model = combine(draw, number_steps(draw), role)
    else:
        branches = [(make_pipeline(*number_steps(draw), "passthrough"), numbers[draw.randrange(2) :])]
        branches += [(make_pipeline(*category_steps(draw)), [name]) for name in categories]
        branches += [(vectorizer(draw), name) for name in texts]
        remainder = draw.choice(["drop", "passthrough"])
        model = combine(draw, [compose.make_column_transformer(*branches, remainder=remainder)], role)
    return model.fit(table[:TRAINING_ROWS], target[:TRAINING_ROWS]), table


def ask(model: Any, table: Any) -> dict[str, Any]:
    """Returns a request with its answers, or without any if the library refuses it."""
    rows = [
        {name: None if pandas.isna(value) else value for name, value in row.items()} for row in table.to_dict("records")
    ]
    try:
        answers = {name: getattr(model, name)(table) for name in ("predict", "predict_proba") if hasattr(model, name)}
    except ValueError:
        answers = {}
    return {"instances": rows} | {name: answer.ravel().tolist() for name, answer in answers.items()}


def odd_rows(draw: random.Random, table: Any) -> list[Any]:
    rows = []
    for name in table:
        odd = CATEGORIES[name][1] if name in CATEGORIES else "" if name == "review" else draw.choice([0, -3])
        if table[name].dtype == "category" and name != "member":
            # XGBoost mistakes an unseen category for the next known one, which nodes do not copy.
            odd = 2 * max(table[name].cat.categories)
        for value in [odd] if name in ("account", "member") else [odd, numpy.nan]:
            row = table.iloc[[draw.randrange(ROWS)]]
            changed = row.assign(**{name: value}) if value is odd else row.assign(**{name: row[name].mask([True])})
            rows.append(changed.astype({name: "category"}) if table[name].dtype == "category" else changed)
    return rows


def run(seed: int, folder: Path) -> None:
    draw = random.Random(seed)
    numpy.random.seed(seed)
    for _ in range(100):
        try:
            model, table = fit(draw)
            truth = [ask(model, rows) for rows in (table, *odd_rows(draw, table))]
        except (ValueError, TypeError, AttributeError, AssertionError):
            continue  # The library does not take this combination.
        if "predict" in truth[0]:
            break
    else:
        raise AssertionError(f"seed {seed} gives no pipeline that can be fitted")
    job = Job(folder / "model.joblib", folder, trusts_code=True, takes_any_version=False)
    joblib.dump(model, job.source)
    (folder / "truth.json").write_text(json.dumps(truth))
    (folder / "result.json").write_text(json.dumps(convert.run("pickle", job)))


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    for argument in sys.argv[2:]:
        run(int(argument), Path(sys.argv[1]) / argument)
