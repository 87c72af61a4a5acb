// SPDX-License-Identifier: Apache-2.0
/**
 * The operator's commands for one node: its status, its models, pausing it and explaining its
 * routes. Depends on {@code overview}, {@code placement} and {@code transfer}. Start reading at
 * {@link io.rhizome.node.daemon.admin.AdminFeature}.
 */
@NullMarked
package io.rhizome.node.daemon.admin;

import org.jspecify.annotations.NullMarked;
