// SPDX-License-Identifier: Apache-2.0
/**
 * The live overview of the mesh that the console and {@code rhizome top} show. Nothing here has a
 * timer: nodes are asked, and rates are computed, only when a client requests the overview.
 *
 * <p>Start reading at {@link io.rhizome.node.overview.ActivitySurvey}. Depends on {@code models}
 * and {@code serving}.
 */
@NullMarked
package io.rhizome.node.overview;

import org.jspecify.annotations.NullMarked;
