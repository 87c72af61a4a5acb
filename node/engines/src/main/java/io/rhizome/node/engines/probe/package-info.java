// SPDX-License-Identifier: Apache-2.0
/**
 * Finds out an engine's kind, models and health from its status pages. Opens no connection itself.
 * Start reading at {@link io.rhizome.node.engines.probe.EngineInspector}, then {@link
 * io.rhizome.node.engines.probe.EngineHealth}.
 */
@NullMarked
package io.rhizome.node.engines.probe;

import org.jspecify.annotations.NullMarked;
