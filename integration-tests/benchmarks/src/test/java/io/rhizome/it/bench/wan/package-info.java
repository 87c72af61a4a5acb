// SPDX-License-Identifier: Apache-2.0
/** Tests of the wide-area benchmark's own logic. */
@NullMarked
package io.rhizome.it.bench.wan;

import org.jspecify.annotations.NullMarked;
