// SPDX-License-Identifier: Apache-2.0
/** Tests of the decisions on weights. */
@NullMarked
package io.rhizome.node.models.weights;

import org.jspecify.annotations.NullMarked;
