// SPDX-License-Identifier: Apache-2.0
/** Tests of {@code io.rhizome.node.features.pipelines.steps}. */
@NullMarked
package io.rhizome.node.features.pipelines.steps;

import org.jspecify.annotations.NullMarked;
