// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.CanonicalJson;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.store.Digest;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What applying a set of files does besides writing its documents. Policy has a record of each set,
 * which lists its resources with digests of their specs. A resource belongs to the set that applied
 * it last.
 *
 * @param pruned the resources to delete, because their documents are gone
 * @param records the changes to the record of this set, and to those that it takes resources from
 * @param warnings name the resources that stay, although their documents are gone
 */
record ApplySet(List<Resource> pruned, List<Change> records, List<String> warnings) {
  static final String KIND = "ApplySet";
  static final ApplySet NONE = new ApplySet(List.of(), List.of(), List.of());

  static ApplySet plan(
      ResourceKey own, List<ResourceDocument> documents, boolean prune, PolicySnapshot policy) {
    ApplySet plan = new ApplySet(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    SortedMap<String, String> members = new TreeMap<>();
    documents.forEach(document -> members.put(document.key().toString(), digest(document.body())));
    for (Resource other : policy.list(KIND).values()) {
      SortedMap<String, String> left = membersOf(other);
      if (!other.key().equals(own) && left.keySet().removeAll(members.keySet())) {
        plan.addRecord(other.key(), other, left);
      }
    }
    Resource stored = policy.resources().get(own);
    SortedMap<String, String> gone = membersOf(stored);
    gone.keySet().removeAll(members.keySet());
    for (Resource resource : policy.resources().values()) {
      String applied = gone.get(resource.key().toString());
      // A sign-in may write a record, and must not get an operator to delete a key or a node.
      if (applied == null || Kind.of(resource.key().kind()).isEmpty()) {
        continue;
      }
      boolean untouched = applied.equals(digest(resource.body()));
      if (prune && untouched) {
        plan.pruned.add(resource);
      } else {
        members.put(resource.key().toString(), applied);
        plan.warnings.add(
            resource.key()
                + " is in none of the files, and stays"
                + (untouched
                    ? "; --prune deletes it"
                    : ", because it was changed elsewhere; delete it with: rhizome policy rm "
                        + resource.key()));
      }
    }
    plan.addRecord(own, stored, members);
    if (prune && stored == null) {
      plan.warnings.add(
          "nothing is pruned, because nothing in policy was applied from the set " + own.name());
    }
    return plan;
  }

  List<Change> deletions() {
    return pruned.stream()
        .map(resource -> Change.delete(resource.key(), resource.version()))
        .toList();
  }

  private void addRecord(
      ResourceKey key, @Nullable Resource stored, SortedMap<String, String> members) {
    if (!members.equals(membersOf(stored))) {
      long version = stored == null ? Change.ABSENT : stored.version();
      ObjectNode body = Json.MAPPER.createObjectNode();
      members.forEach(body.putObject("members")::put);
      records.add(
          members.isEmpty()
              ? Change.delete(key, version)
              : Change.put(key, body.toString(), version));
    }
  }

  private static SortedMap<String, String> membersOf(@Nullable Resource record) {
    SortedMap<String, String> members = new TreeMap<>();
    if (record != null) {
      CanonicalJson.read(record.body())
          .path("members")
          .forEachEntry((key, digest) -> members.put(key, digest.asText()));
    }
    return members;
  }

  static String digest(String text) {
    return Digest.sha256(text.getBytes(StandardCharsets.UTF_8)).toString().substring(0, 8);
  }
}
