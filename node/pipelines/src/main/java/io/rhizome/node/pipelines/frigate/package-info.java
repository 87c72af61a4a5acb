// SPDX-License-Identifier: Apache-2.0
/**
 * Answers the ZeroMQ detector of the video recorder Frigate. Depends on {@code pipelines.steps},
 * which calls the model through the ingress. Start reading at {@link
 * io.rhizome.node.pipelines.frigate.FrigateProtocol}.
 *
 * <p>A frame: {@code ZmqPort} -> {@code FrigateProtocol} -> {@code IngressDetector} -> {@code
 * StepRun}.
 */
@NullMarked
package io.rhizome.node.pipelines.frigate;

import org.jspecify.annotations.NullMarked;
