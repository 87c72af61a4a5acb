// SPDX-License-Identifier: Apache-2.0
/**
 * What routers see: the view of the mesh, the routing rules, and the payloads of peers. Of the
 * daemon, it depends only on the modules below {@code serving}. Start reading at {@link
 * io.rhizome.node.serving.dispatch.view.ClusterViewBuilder}.
 */
@NullMarked
package io.rhizome.node.serving.dispatch.view;

import org.jspecify.annotations.NullMarked;
