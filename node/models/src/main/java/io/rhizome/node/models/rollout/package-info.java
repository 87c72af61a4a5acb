// SPDX-License-Identifier: Apache-2.0
/**
 * Runs {@link io.rhizome.scheduler.rollout} on a real node.
 *
 * <p>Start reading at {@link io.rhizome.node.models.rollout.RolloutFeature}, and then {@code
 * RolloutDriver}. Depends on placement, models and serving; only {@code Node} depends on it.
 *
 * <p>A rollout: {@code RolloutDriver} -> {@code LiveRollout} -> {@code Rollout} -> {@code
 * CanaryAnalysis}; {@code ModelNames} applies the {@code VersionSplit} to requests.
 *
 * <p>A comparison of answers: {@code IngressRequest} -> {@code ShadowRun} -> {@code Serving}; then
 * {@code ComparisonMeter} -> {@code ResponseComparison} -> {@code CanaryAnalysis}.
 */
@NullMarked
package io.rhizome.node.models.rollout;

import org.jspecify.annotations.NullMarked;
