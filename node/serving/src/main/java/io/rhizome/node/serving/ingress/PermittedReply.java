// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.policy.access.Access.Permit;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.dispatch.reply.Reply;
import java.io.InputStream;

/** Releases a request's permit before it passes on the reply. */
final class PermittedReply implements Reply {
  private final Reply reply;
  private final Permit permit;

  PermittedReply(Reply reply, Permit permit) {
    this.reply = reply;
    this.permit = permit;
  }

  @Override
  public void answer(InputStream response, RequestTiming timing) {
    permit.end();
    reply.answer(response, timing);
  }

  @Override
  public void fail(ServingError error) {
    permit.end();
    reply.fail(error);
  }
}
