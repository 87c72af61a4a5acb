// SPDX-License-Identifier: Apache-2.0
/**
 * The public HTTP port: the Open Inference Protocol over REST with Triton's extensions.
 *
 * <p>Start reading at {@link io.rhizome.node.serving.ports.rest.RestServer}. A request is converted
 * to the equivalent gRPC message and takes the same path through {@code ingress}. HTTP handling
 * stays in this package; the JSON form is in {@code api.json}.
 */
@NullMarked
package io.rhizome.node.serving.ports.rest;

import org.jspecify.annotations.NullMarked;
