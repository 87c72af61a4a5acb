// SPDX-License-Identifier: Apache-2.0
/**
 * Runs the {@code Pipeline} documents of policy: chooses each one's owner, moves inputs from its
 * source through its steps to its sinks, and shows its state. Depends on its subpackages and the
 * shared parts. Start reading at {@link io.rhizome.node.features.pipelines.PipelinesFeature}, then
 * {@code Ownership} and {@code PipelineRun}.
 */
@NullMarked
package io.rhizome.node.features.pipelines;

import org.jspecify.annotations.NullMarked;
