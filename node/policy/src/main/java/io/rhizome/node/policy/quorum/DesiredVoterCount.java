// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the desired number of voters from the resources of kind {@code Mesh}. */
final class DesiredVoterCount {
  private static final Logger log = LoggerFactory.getLogger(DesiredVoterCount.class);
  private static final int DEFAULT = 3;
  private static final JsonMapper JSON = JsonMapper.builder().build();

  private DesiredVoterCount() {}

  /** Returns the largest number that any resource sets, or 3 if none does. */
  static int of(PolicySnapshot policy) {
    int wanted = 0;
    for (Resource mesh : policy.list("Mesh").values()) {
      try {
        wanted = Math.max(wanted, JSON.readTree(mesh.body()).path("voters").asInt(0));
      } catch (JsonProcessingException e) {
        log.warn("cannot parse {}: {}", mesh.key(), e.getOriginalMessage());
      }
    }
    return wanted == 0 ? DEFAULT : wanted;
  }
}
