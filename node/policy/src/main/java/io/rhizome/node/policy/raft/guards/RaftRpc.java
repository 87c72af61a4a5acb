// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.guards;

import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.CommandRequest;
import io.atomix.protocols.raft.protocol.CommandResponse;
import io.atomix.protocols.raft.protocol.ConfigureRequest;
import io.atomix.protocols.raft.protocol.ConfigureResponse;
import io.atomix.protocols.raft.protocol.OpenSessionRequest;
import io.atomix.protocols.raft.protocol.OpenSessionResponse;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.protocol.PollResponse;
import io.atomix.protocols.raft.protocol.ReconfigureRequest;
import io.atomix.protocols.raft.protocol.ReconfigureResponse;
import io.atomix.protocols.raft.protocol.VoteRequest;
import io.atomix.protocols.raft.protocol.VoteResponse;

/**
 * A typed key for a Raft RPC that is intercepted.
 *
 * @param subject the RPC's name on the wire
 * @param <Q> the request type
 * @param <R> the response type
 */
@SuppressWarnings("UnusedTypeParameter")
public // The compiler checks interceptors against them.
record RaftRpc<Q, R>(String subject) {
  public static final RaftRpc<AppendRequest, AppendResponse> APPEND = new RaftRpc<>("append");
  public static final RaftRpc<CommandRequest, CommandResponse> COMMAND = new RaftRpc<>("command");
  static final RaftRpc<ConfigureRequest, ConfigureResponse> CONFIGURE = new RaftRpc<>("configure");
  public static final RaftRpc<OpenSessionRequest, OpenSessionResponse> OPEN_SESSION =
      new RaftRpc<>("openSession");
  public static final RaftRpc<PollRequest, PollResponse> POLL = new RaftRpc<>("poll");
  static final RaftRpc<ReconfigureRequest, ReconfigureResponse> RECONFIGURE =
      new RaftRpc<>("reconfigure");
  public static final RaftRpc<VoteRequest, VoteResponse> VOTE = new RaftRpc<>("vote");
}
