// SPDX-License-Identifier: Apache-2.0
/**
 * The commands that write a bundle, take it in, and check its file. Start reading at {@link
 * io.rhizome.node.cli.bundle.BundleCommand}.
 */
@NullMarked
package io.rhizome.node.cli.bundle;

import org.jspecify.annotations.NullMarked;
