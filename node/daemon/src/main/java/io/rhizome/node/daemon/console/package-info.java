// SPDX-License-Identifier: Apache-2.0
/**
 * The calls that only the web console needs: the hand-over of a sign-in, the parts of the mesh that
 * are in use, and the plan that removes a node.
 *
 * <p>Start reading at {@link io.rhizome.node.daemon.console.ConsoleFeature}. Depends on no other
 * feature.
 */
@NullMarked
package io.rhizome.node.daemon.console;

import org.jspecify.annotations.NullMarked;
