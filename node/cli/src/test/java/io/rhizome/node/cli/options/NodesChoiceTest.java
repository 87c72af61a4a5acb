// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.v1.NodeInfo;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodesChoiceTest {
  private static final List<NodeInfo> KNOWN =
      List.of(
          node("aaaa", "node-1", "berlin", "ALIVE"),
          node("bbbb", "node-2", "rome", "SUSPECT"),
          node("cccc", "node-3", "berlin", "ALIVE"),
          node("dddd", "left, top", "berlin", "DEAD"));

  @Test
  void selectsNodesByNameIdOrLabelWithoutDuplicates() {
    assertThat(chosen("node-1")).containsExactly("aaaa");
    assertThat(chosen("node-1,bb,node-1")).containsExactly("aaaa", "bbbb");
    assertThat(chosen("site=rome,node-3")).containsExactly("bbbb", "cccc");
  }

  @Test
  void aLabelMeansOnlyNodesThatAreUp() {
    assertThat(chosen("site=berlin")).containsExactly("aaaa", "cccc");
  }

  @Test
  void aNameMayHaveAComma() {
    assertThat(chosen("left, top")).containsExactly("dddd");
  }

  @Test
  void namesThePartThatFitsNoNode() {
    assertThatThrownBy(() -> chosen("node-1,nosuch")).hasMessageContaining("no node 'nosuch'");
    assertThatThrownBy(() -> chosen("site=paris"))
        .hasMessageContaining("site=paris")
        .hasMessageContaining("values of 'site': berlin, rome");
    assertThatThrownBy(() -> chosen("rack=1")).hasMessageContaining("no node has a label 'rack'");
  }

  private static List<String> chosen(String text) {
    return NodesChoice.choose(KNOWN, text).stream().map(NodeInfo::getNodeId).toList();
  }

  private static NodeInfo node(String id, String name, String site, String status) {
    return NodeInfo.newBuilder()
        .setNodeId(id)
        .setStatus(status)
        .putLabels("name", name)
        .putLabels("site", site)
        .build();
  }
}
