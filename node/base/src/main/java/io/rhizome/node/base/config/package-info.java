// SPDX-License-Identifier: Apache-2.0
/**
 * A node's configuration from its YAML file, environment and flags.
 *
 * <p>Start reading at {@link io.rhizome.node.base.config.NodeConfig}. Depends only on value types
 * and parsing helpers; every other package of the node may use it.
 */
@NullMarked
package io.rhizome.node.base.config;

import org.jspecify.annotations.NullMarked;
