// SPDX-License-Identifier: Apache-2.0
/**
 * Runs the {@code Pipeline} documents of policy: chooses each one's owner, moves inputs from its
 * source through its steps to its sinks, and shows its state. Depends on its subpackages and the
 * modules up to {@code serving}. Start reading at {@link
 * io.rhizome.node.pipelines.PipelinesFeature}, then {@code Ownership} and {@code PipelineRun}.
 *
 * <p>A sink that is removed: {@code BacklogOption} or {@code PolicyService} -> {@code
 * BacklogSurvey} -> {@code BacklogLosses}; at the holder, {@code PipelineDriver} -> {@code
 * SetAsideQueues}.
 *
 * <p>A pipeline's input: {@code PipelineDriver} -> {@code LocalPipeline}, with {@code Ownership} ->
 * {@code SourceReader} -> {@code PipelineRun} -> {@code StepRun} -> {@code IngressCalls} -> {@code
 * Ingress}; then {@code ResultPublisher} -> {@code SinkQueue} -> {@code QueueSender} -> {@code
 * WebhookOutlet} or {@code MqttOutlet}.
 */
@NullMarked
package io.rhizome.node.pipelines;

import org.jspecify.annotations.NullMarked;
