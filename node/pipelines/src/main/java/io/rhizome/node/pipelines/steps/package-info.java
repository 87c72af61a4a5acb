// SPDX-License-Identifier: Apache-2.0
/**
 * Runs the steps of a pipeline on one input: models, conditions and cascades. Depends on {@code
 * ingress} and {@code resources}. Start reading at {@link io.rhizome.node.pipelines.steps.StepRun}.
 *
 * <p>A pipeline called as a model: {@code Ingress} -> {@code CalledPipeline} -> {@code StepRun}.
 */
@NullMarked
package io.rhizome.node.pipelines.steps;

import org.jspecify.annotations.NullMarked;
