// SPDX-License-Identifier: Apache-2.0
/** Tests of the storms' plans and of the checks that judge them. */
@NullMarked
package io.rhizome.it.bench.storm;

import org.jspecify.annotations.NullMarked;
