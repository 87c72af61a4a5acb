// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api;

import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelStatisticsResponse;
import io.rhizome.node.protocol.inference.RepositoryIndexResponse;
import io.rhizome.node.serving.dispatch.stats.RequestCounters.ModelKey;
import java.util.List;

/**
 * Shows a client only the models that its tenant may use, because names and request counts tell of
 * other tenants. Viewers and callers without a key see all. Thread-safe and non-blocking.
 */
public record VisibleModels(ServedModels served, Access access) {
  /** Refuses a question about a model that the caller may not use, whether it exists or not. */
  public void require(Caller caller, String name) throws AccessException {
    access.requireVisible(caller, served.names().current(name, 0).names());
  }

  /** Reads a name with its {@link VersionSuffix}, and {@linkplain #require checks} the result. */
  public ModelKey read(Caller caller, String asked, String version)
      throws MalformedException, AccessException {
    ModelKey wanted = VersionSuffix.read(served, asked, version);
    require(caller, wanted.model());
    return wanted;
  }

  /** See {@link ServedModels#index}. */
  public RepositoryIndexResponse index(Caller caller, boolean readyOnly) {
    return RepositoryIndexResponse.newBuilder()
        .addAllModels(
            served.index(readyOnly).getModelsList().stream()
                .filter(model -> isVisible(caller, model.getName()))
                .toList())
        .build();
  }

  /** See {@link ServedModels#statistics}. */
  public ModelStatisticsResponse statistics(Caller caller, String name, String version)
      throws MalformedException, ModelException, AccessException {
    if (!name.isEmpty()) {
      ModelKey wanted = read(caller, name, version);
      return served.statistics(wanted.model(), VersionSuffix.text(wanted.version()));
    }
    return ModelStatisticsResponse.newBuilder()
        .addAllModelStats(
            served.statistics(name, version).getModelStatsList().stream()
                .filter(model -> isVisible(caller, model.getName()))
                .toList())
        .build();
  }

  private boolean isVisible(Caller caller, String model) {
    try {
      access.requireVisible(caller, List.of(model));
      return true;
    } catch (AccessException e) {
      return false;
    }
  }
}
