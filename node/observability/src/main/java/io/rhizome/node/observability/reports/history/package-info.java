// SPDX-License-Identifier: Apache-2.0
/**
 * The reports and events that one node keeps. Depends on {@code reports}. Start reading at {@link
 * io.rhizome.node.observability.reports.history.History}.
 */
@NullMarked
package io.rhizome.node.observability.reports.history;

import org.jspecify.annotations.NullMarked;
