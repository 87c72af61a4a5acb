// SPDX-License-Identifier: Apache-2.0
// Tells what a model takes from the tensors that it declares.
export const TEXT_LABELS = new Map([
  ["text", "Text, one sentence per line"],
  ["query", "Query"],
  ["question", "Question"],
]);

/** A larger example is too long to read or to paste. */
export const MAX_EXAMPLE_ELEMENTS = 1024;

/** Returns texts, image, recording or tensors. */
export function kindOf(inputs) {
  if (inputs.some(({ datatype }) => datatype !== "BYTES")) return "tensors";
  if (inputs.every(({ name }) => TEXT_LABELS.has(name))) return "texts";
  if (inputs.length > 1) return "tensors";
  return inputs[0].name === "audio" ? "recording" : "image";
}

/** Returns the smallest tensor that fits an input, with its number of `elements` and a `value` for each. */
export function smallestTensor({ name, datatype, shape }) {
  const sizes = shape.map((size) => Math.max(1, size));
  const value = { BYTES: "Hello", BOOL: false }[datatype] ?? 0;
  return { name, datatype, shape: sizes, elements: sizes.reduce((product, size) => product * size, 1), value };
}

export function exampleTensor(input) {
  const { elements, value, ...tensor } = smallestTensor(input);
  return { ...tensor, data: elements > MAX_EXAMPLE_ELEMENTS ? [] : Array(elements).fill(value) };
}
