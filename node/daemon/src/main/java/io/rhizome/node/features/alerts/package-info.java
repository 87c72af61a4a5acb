// SPDX-License-Identifier: Apache-2.0
/**
 * Tells receivers of problems and missed objectives. The decisions are in {@code rules}. Depends on
 * {@code diagnosis}, {@code reports}, {@code queue} and {@code secret}. Start reading at {@link
 * io.rhizome.node.features.alerts.AlertRounds}.
 */
@NullMarked
package io.rhizome.node.features.alerts;

import org.jspecify.annotations.NullMarked;
