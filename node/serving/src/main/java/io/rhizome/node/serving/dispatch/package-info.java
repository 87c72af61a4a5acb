// SPDX-License-Identifier: Apache-2.0
/**
 * The request path: routes a request, runs or forwards it, retries it and returns the response.
 *
 * <p>Start reading at {@link io.rhizome.node.serving.dispatch.Serving}, which {@code ingress} and
 * the mesh's forward service call. {@code RequestExecution} executes one request with the same
 * {@link io.rhizome.scheduler.DispatchDriver} as the simulator. An attempt is a {@code LocalRun}, a
 * call to an attached engine, or a {@code RemoteAttempt}. {@link
 * io.rhizome.node.serving.dispatch.view.ClusterViewBuilder} builds the {@link
 * io.rhizome.scheduler.ClusterView} for routers.
 *
 * <p>A token: {@code EngineQueue}, or {@code StreamCaller} if a peer has the engine -> {@code
 * StreamExecution}, whose {@code EventParser} fills the request's statistics -> {@code
 * KeptResponse} -> {@code ResponseRelay} -> {@code ResponseWriter} -> {@code WriteBatcher}. All
 * other listeners are a {@link io.rhizome.node.serving.response.ForwardingListener}, which chunks
 * bypass.
 *
 * <p>A chat that follows its cache: {@code IngressRequest} -> {@code PromptReader}; {@code
 * StreamExecution} -> {@code LoadRefresh} -> {@code PromptLookup} -> the holder's {@code
 * EngineCache}; then {@code FirstToken}.
 */
@NullMarked
package io.rhizome.node.serving.dispatch;

import org.jspecify.annotations.NullMarked;
