// SPDX-License-Identifier: Apache-2.0
/** Tests of the features of drift. */
@NullMarked
package io.rhizome.node.observability.drift.features;

import org.jspecify.annotations.NullMarked;
