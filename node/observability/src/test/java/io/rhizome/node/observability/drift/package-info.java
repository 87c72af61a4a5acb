// SPDX-License-Identifier: Apache-2.0
/** Tests of the sampling for drift. */
@NullMarked
package io.rhizome.node.observability.drift;

import org.jspecify.annotations.NullMarked;
