// SPDX-License-Identifier: Apache-2.0
// The search reads a leading dash as "without this word", so a flag such as --prune would find nothing.
/* global document */
document.querySelector(".md-search__input").addEventListener("input", ({ target }) => {
  target.value = target.value.replace(/(^|\s)--/g, "$1");
});
