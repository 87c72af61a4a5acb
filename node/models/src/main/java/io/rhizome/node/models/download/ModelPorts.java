// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.store.Signers;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The components that model management depends on.
 *
 * @param executor runs models
 * @param source fetches models from peers
 * @param signers the keys trusted to sign models
 * @param membership the members and their advertised models
 * @param far finds the holders that a leaf does not follow
 * @param advertise receives this node's models after each change, on the models thread
 * @param requestsWait true while requests are queued for the executor
 */
public record ModelPorts(
    Executor executor,
    SwarmCalls source,
    Signers signers,
    Supplier<MembershipView> membership,
    FarMembers far,
    Consumer<List<Residency>> advertise,
    BooleanSupplier requestsWait,
    NodeRuntime runtime) {}
