// SPDX-License-Identifier: Apache-2.0
/** Tests of the checkers and fault injection of {@code deploy/bench policy}. */
@NullMarked
package io.rhizome.it.bench.policy;

import org.jspecify.annotations.NullMarked;
