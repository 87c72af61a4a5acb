// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.api.json.InstancesReader;
import io.rhizome.node.serving.api.json.SizeLimit;
import io.rhizome.node.serving.dispatch.tensors.TensorMessage;
import io.rhizome.node.serving.ingress.TensorBody;
import java.util.Map;

/** The body of a request in KServe's first protocol. */
record InstancesBody(
    Name name, BodyReader.Body body, SizeLimit limit, Map<String, String> parameters)
    implements TensorBody {
  InstancesBody(Name name, BodyReader.Body body, SizeLimit limit) {
    this(name, body, limit, Map.of());
  }

  @Override
  public boolean isLarge() {
    return body.isLarge();
  }

  @Override
  public boolean needsMetadata() {
    return true;
  }

  @Override
  public boolean needsParameters() {
    return true;
  }

  @Override
  public TensorBody withParameters(Map<String, String> ofModel) {
    return new InstancesBody(name, body, limit, ofModel);
  }

  @Override
  public TensorMessage read(Target target, ModelMetadataResponse model)
      throws MalformedException, RefusedException {
    return TensorBody.forTarget(
        InstancesReader.read(body.bytes(), model, parameters, limit.bytes(), body.hold()),
        target,
        limit.bytes(),
        body.hold());
  }

  @Override
  public void release() {
    body.release();
  }
}
