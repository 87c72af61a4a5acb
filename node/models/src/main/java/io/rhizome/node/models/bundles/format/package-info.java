// SPDX-License-Identifier: Apache-2.0
/**
 * The layout of a bundle's file, for the node and the command line. Does no IO, and uses no other
 * part of the daemon. Start reading at {@link io.rhizome.node.models.bundles.format.BundleReader}.
 */
@NullMarked
package io.rhizome.node.models.bundles.format;

import org.jspecify.annotations.NullMarked;
