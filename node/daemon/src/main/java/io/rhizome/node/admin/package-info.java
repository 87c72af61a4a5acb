// SPDX-License-Identifier: Apache-2.0
/**
 * The operator's commands for one node: its status, its models, pausing it and explaining its
 * routes. Depends on {@code overview}. Start reading at {@link io.rhizome.node.admin.AdminFeature}.
 */
@NullMarked
package io.rhizome.node.admin;

import org.jspecify.annotations.NullMarked;
