// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import static io.rhizome.node.mesh.transport.RelayViews.id;
import static io.rhizome.node.mesh.transport.RelayViews.member;
import static io.rhizome.node.mesh.transport.RelayViews.via;
import static io.rhizome.node.mesh.transport.RelayViews.view;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.MembershipView;
import io.rhizome.node.jobs.cluster.StoreFault;
import org.junit.jupiter.api.Test;

class JobsFeatureTest {
  @Test
  void aFaultOfTheStoreNamesTheNodesOfItsSiteThatOnlyRelaysReach() {
    StoreFault fault = new StoreFault(StoreFault.Kind.NO_MAJORITY, "the job store waits");
    MembershipView line = view(member(1, "a"), member(2, "a"), via(member(3, "a"), id(2)));
    assertThat(JobsFeature.storeProblem(fault, line, node -> true).summary())
        .endsWith("needs direct links, and only relays lead to " + id(3).shortName());
    assertThat(JobsFeature.storeProblem(fault, line, id(2)::equals).summary())
        .isEqualTo(fault.message());
  }
}
