// SPDX-License-Identifier: Apache-2.0
/**
 * {@code rhizome drift set}, which measures the features of a file's requests on this machine, as a
 * node does.
 */
@NullMarked
package io.rhizome.node.cli.local.drift;

import org.jspecify.annotations.NullMarked;
