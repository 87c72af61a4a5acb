// SPDX-License-Identifier: Apache-2.0
/**
 * One-way migrations of the files that earlier releases left in a node's directory, so that their
 * readers know one format. Start reading at {@link io.rhizome.node.daemon.migration.Migrations},
 * which lists the steps. The package may use every subject, and no subject uses it.
 */
@NullMarked
package io.rhizome.node.daemon.migration;

import org.jspecify.annotations.NullMarked;
