// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import io.rhizome.node.jobs.Embedders;
import io.rhizome.node.jobs.Job;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one member of a site's cluster.
 *
 * @param name the node's id, used for claims and as Ignite's consistent id
 * @param directory the data directory, created if necessary
 * @param host the node's current address, the only one that is bound; must be thread-safe and must
 *     not block
 * @param discoveryPort Ignite's discovery port
 * @param dataPort Ignite's communication port
 * @param neighbours the reachable peers; must be thread-safe and must not block
 * @param tls the context for mutual TLS; null for plain text
 * @param forced whether each write is forced to disk; otherwise the latest items may run again
 *     after all nodes lose power
 * @param gone how long a node must be absent before a site of three or more drops it from the
 *     baseline
 * @param revoked tests whether the node of a name can never return; must be thread-safe and must
 *     not block
 * @param expired tests whether a job has expired by the site's time of day
 * @param embedders tells whether carried vectors fit those of a stored job
 */
public record SiteNode(
    String name,
    Path directory,
    Supplier<String> host,
    int discoveryPort,
    int dataPort,
    Supplier<Collection<SitePeer>> neighbours,
    @Nullable SSLContext tls,
    boolean forced,
    Duration gone,
    Predicate<String> revoked,
    Predicate<Job> expired,
    Embedders embedders) {
  /** Returns these settings with an address that no longer follows the node's. */
  SiteNode withHost(String fixed) {
    return new SiteNode(
        name,
        directory,
        () -> fixed,
        discoveryPort,
        dataPort,
        neighbours,
        tls,
        forced,
        gone,
        revoked,
        expired,
        embedders);
  }

  /** Returns the settings that open a store which was written under another name. */
  SiteNode withName(String other) {
    return new SiteNode(
        other,
        directory,
        host,
        discoveryPort,
        dataPort,
        neighbours,
        tls,
        forced,
        gone,
        revoked,
        expired,
        embedders);
  }
}
