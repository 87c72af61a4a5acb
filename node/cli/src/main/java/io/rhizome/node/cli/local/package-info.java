// SPDX-License-Identifier: Apache-2.0
/**
 * The commands that do a node's own work in this process, such as running a model or opening a
 * node's directory. They may use every module. Commands outside of this package only call nodes,
 * and may not use it.
 */
@NullMarked
package io.rhizome.node.cli.local;

import org.jspecify.annotations.NullMarked;
