// SPDX-License-Identifier: Apache-2.0
/**
 * Drift of the inputs and outputs of models: samples this node's requests, keeps the detectors of a
 * site that this node owns, and serves operators. Depends on the reports and on the state machines
 * in {@code reports.drift}. Start reading at {@link
 * io.rhizome.node.observability.drift.DriftFeature}.
 *
 * <p>A drift score: {@code IngressRequest} -> {@code SampledResponses} -> {@code DriftSampler} ->
 * {@code SampleOutbox} -> the node's report -> the owner's {@code DriftKeeper} -> {@code SiteDrift}
 * -> {@code DriftDetector}.
 */
@NullMarked
package io.rhizome.node.observability.drift;

import org.jspecify.annotations.NullMarked;
