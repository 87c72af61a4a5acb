// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.serving.names;

import java.util.List;

/** The part that a request takes in a rollout's trial. */
public interface OtherVersions {
  OtherVersions NONE = () -> TrialRequest.NONE;

  TrialRequest trial();

  default List<Long> list() {
    return List.of();
  }
}
