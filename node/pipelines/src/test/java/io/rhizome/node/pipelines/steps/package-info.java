// SPDX-License-Identifier: Apache-2.0
/** Tests of {@code io.rhizome.node.pipelines.steps}. */
@NullMarked
package io.rhizome.node.pipelines.steps;

import org.jspecify.annotations.NullMarked;
