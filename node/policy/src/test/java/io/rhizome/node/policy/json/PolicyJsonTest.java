// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.json;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.policy.access.Role;
import io.rhizome.node.policy.access.TestPolicy;
import org.junit.jupiter.api.Test;

class PolicyJsonTest {
  private final TestPolicy policy = new TestPolicy(0);
  private final ObjectNode query = JsonNodeFactory.instance.objectNode();

  @Test
  void omitsSecretsAndOtherInternalKinds() {
    policy.put("MeshKey", "current", "{\"key\":\"secret\"}");
    var _ = policy.key("acme", Role.CLIENT);

    assertThat(PolicyJson.resources("mesh", policy.store().snapshot()).findValuesAsText("kind"))
        .containsExactly("Tenant");
    assertThat(history().findValuesAsText("kind")).containsExactly("Tenant");
  }

  @Test
  void pagesHistoryNewestFirstWithThePreviousDocument() {
    for (int i = 1; i <= PolicyJson.MAX_PAGE_RECORDS; i++) {
      policy.put("Site", "lab", "{\"region\":\"r" + i + "\"}");
    }
    policy.delete("Site", "lab");
    policy.put("Site", "other", "{}");
    query.put("name", "lab");

    JsonNode first = history();
    assertThat(first.path("more").asBoolean()).isTrue();
    assertThat(first.at("/records/0/changes/0/yaml").isNull()).isTrue();
    assertThat(first.at("/records/0/changes/0/previous_yaml").asText()).contains("region: r100");

    query.set("before", first.at("/records/99/version"));
    assertThat(history().path("more").asBoolean()).isFalse();
    assertThat(history().findValuesAsText("version")).containsExactly("1");
  }

  private JsonNode history() {
    return PolicyJson.history(policy.store().image().records(), query);
  }
}
