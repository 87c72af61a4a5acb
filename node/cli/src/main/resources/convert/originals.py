# SPDX-License-Identifier: Apache-2.0
"""Calls the original of a table model as its user does. Nothing here may depend on how the model is translated."""

import warnings
from typing import Any

import numpy
from columns import Column, is_missing, library_of

# A value for each column, as Python has it. None is a missing one.
Row = list[Any]
# XGBoost's error is a ValueError. A CategoricalNB has no check of its own.
REFUSALS = (ValueError, IndexError)


class Original:
    def __init__(self, model: Any, columns: list[Column], has_names: bool) -> None:
        self.model = model
        self.columns = columns
        self.has_names = has_names

    def table_of(self, rows: list[Row]) -> Any:
        """Returns the rows in the form that the model was fitted on."""
        values = [array_of(column, [row[index] for row in rows]) for index, column in enumerate(self.columns)]
        if not self.has_names:
            return values[0] if self.columns[0].name == "text" else numpy.stack(values, axis=1)
        import pandas

        return pandas.DataFrame(
            {
                column.name: as_categorical(column, array) if column.is_categorical else array
                for column, array in zip(self.columns, values, strict=True)
            }
        )

    def refusal_of(self, rows: list[Row]) -> str:
        """Returns the first line of the original's error; empty if it answers."""
        table = self.table_of(rows)
        try:
            self.call("predict" if hasattr(self.model, "predict") else "transform", table)
        except REFUSALS as error:
            return describe(error)
        return ""

    def call(self, method: str, table: Any) -> Any:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            if library_of(self.model) == "xgboost" and not hasattr(self.model, "get_booster"):
                return self.call_booster(table, "value")
            # A step with copy=False changes its input.
            result = getattr(self.model, method)(table.copy())
        return numpy.asarray(result.toarray() if hasattr(result, "toarray") else result)

    def call_booster(self, table: Any, kind: str) -> Any:
        rounds = (0, int(self.model.attr("best_iteration") or -1) + 1)
        return self.model.inplace_predict(table, iteration_range=rounds, predict_type=kind)

    def probabilities_of(self, table: Any) -> Any:
        if hasattr(self.model, "predict_proba"):
            return self.call("predict_proba", table)
        scores = self.call("predict", table)
        if scores.ndim == 2:
            return scores
        margins = self.call_booster(table, "margin") if library_of(self.model) == "xgboost" else scores
        if margins.ndim == 1:
            return numpy.stack([1 - scores, scores], axis=1)
        # The objective multi:softmax predicts only the class.
        powers = numpy.exp(margins.astype(float))
        return powers / powers.sum(axis=1, keepdims=True)


def describe(error: Exception) -> str:
    return f"{type(error).__name__}: {error}".splitlines()[0][:200]


def array_of(column: Column, values: list[Any]) -> Any:
    if column.holds_text:
        return numpy.array([column.missing_text if value is None else value for value in values], object)
    return numpy.array(values, numpy.int64 if column.holds_long_ids and None not in values else float)


def as_categorical(column: Column, values: Any) -> Any:
    import pandas

    codes = {category: code for code, category in enumerate(column.categories)}
    cells = values.tolist()
    if isinstance(column.categories[0], int):
        cells = [int(cell) if float(cell).is_integer() else cell for cell in cells]
    places = [-1 if is_missing(cell) else codes.setdefault(cell, len(codes)) for cell in cells]
    return pandas.Categorical.from_codes(places, list(codes))
