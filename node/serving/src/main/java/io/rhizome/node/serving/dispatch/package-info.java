// SPDX-License-Identifier: Apache-2.0
/**
 * The request path: routes a request, runs or forwards it, retries it and sends the reply.
 *
 * <p>Start reading at {@link io.rhizome.node.serving.dispatch.Serving}, which {@code ingress} and
 * the mesh's forward service call. {@code RequestExecution} executes one request with the same
 * {@link io.rhizome.scheduler.DispatchDriver} as the simulator. An attempt is a {@code LocalRun}, a
 * call to an attached engine, or a {@code RemoteAttempt}. {@link
 * io.rhizome.node.serving.dispatch.view.ClusterViewBuilder} builds the {@link
 * io.rhizome.scheduler.ClusterView} for routers.
 *
 * <p>A chat that follows its cache: {@code EnteringRequest} -> {@code PromptReader}; {@code
 * StreamExecution} -> {@code LoadRefresh} -> {@code PromptLookup} -> the holder's {@code
 * EngineCache}; then {@code FirstToken}.
 */
@NullMarked
package io.rhizome.node.serving.dispatch;

import org.jspecify.annotations.NullMarked;
