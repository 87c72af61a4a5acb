// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.quorum;

import io.rhizome.node.policy.EpochStatement;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * The policy recovery operations that the API needs.
 *
 * @param current the newest epoch that this node knows
 * @param recover makes this node the only voter and returns the initial policy version. Its second
 *     argument allows that although a majority is in reach.
 */
public record PolicyRecoveryPort(
    Supplier<Optional<EpochStatement>> current,
    BiFunction<EpochStatement, Boolean, CompletionStage<Long>> recover) {}
