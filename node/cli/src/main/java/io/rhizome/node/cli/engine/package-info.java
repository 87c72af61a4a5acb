// SPDX-License-Identifier: Apache-2.0
/**
 * The commands that attach, list and detach engines that a node reaches over HTTP. Start reading at
 * {@link io.rhizome.node.cli.engine.EngineAddCommand}.
 */
@NullMarked
package io.rhizome.node.cli.engine;

import org.jspecify.annotations.NullMarked;
