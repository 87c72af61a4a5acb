// SPDX-License-Identifier: Apache-2.0
/** Checks of streams that take minutes. */
@NullMarked
package io.rhizome.it.bench.stream;

import org.jspecify.annotations.NullMarked;
