// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.response.StreamHandle;

/**
 * The steps of an {@link IngressRequest} that depend on its client's protocol. They bring the body
 * into the protocol of its model, and the response back.
 */
interface Converter {
  /** Returns whether the next step would take too long for an event loop. */
  boolean parsesMuch();

  /** Looks up what the parser must know of the model. */
  default void describeModel() throws MalformedException {}

  void parse() throws MalformedException, RefusedException;

  /** Returns false if the parsed request is surely for tensors, and must not wait to find out. */
  boolean mayBeForEngine();

  /** Looks up what the conversion needs, once the model's protocol is known. */
  void prepare() throws MalformedException;

  /** Converts the request, and sends it. */
  StreamHandle send() throws MalformedException, RefusedException, AccessException;
}
