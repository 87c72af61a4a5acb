// SPDX-License-Identifier: Apache-2.0
/**
 * The protocol that carries reports and events from nodes to the owners of their site and region.
 * Depends on {@code reports} and its {@code history}. Start reading at {@link
 * io.rhizome.node.observability.reports.rollup.Rollups}.
 */
@NullMarked
package io.rhizome.node.observability.reports.rollup;

import org.jspecify.annotations.NullMarked;
