// SPDX-License-Identifier: Apache-2.0
/**
 * What operators see of the mesh: metrics, logs and traces ({@code telemetry}), the history ({@code
 * reports}, {@code overview}), problems ({@code diagnosis}), {@code alerts}, {@code drift}, single
 * {@code requests}, and tests under load ({@code bench}).
 */
@NullMarked
package io.rhizome.node.observability;

import org.jspecify.annotations.NullMarked;
