// SPDX-License-Identifier: Apache-2.0
/**
 * Drives the state machines that say what the names of models stand for. Start reading at {@link
 * io.rhizome.node.models.decisions.exchange.DecisionsFeature}.
 */
@NullMarked
package io.rhizome.node.models.decisions.exchange;

import org.jspecify.annotations.NullMarked;
