// SPDX-License-Identifier: Apache-2.0
/** Tests of the sampling for bench. */
@NullMarked
package io.rhizome.node.observability.bench;

import org.jspecify.annotations.NullMarked;
