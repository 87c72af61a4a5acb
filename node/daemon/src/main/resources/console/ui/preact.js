// SPDX-License-Identifier: Apache-2.0
// Exports the libraries that index.html loads as scripts. Their module builds need an inline import map, which the
// content security policy forbids.
export const { render } = globalThis.preact;
export const { useEffect, useErrorBoundary, useLayoutEffect, useMemo, useRef, useState } = globalThis.preactHooks;

/** The template tag for markup. Interpolated strings always become text. */
export const html = globalThis.htm.bind(globalThis.preact.h);
