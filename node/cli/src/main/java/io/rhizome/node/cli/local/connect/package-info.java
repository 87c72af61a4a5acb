// SPDX-License-Identifier: Apache-2.0
/**
 * {@code rhizome connect}: a local endpoint that passes requests to the nearest entry node. Start
 * reading at {@link io.rhizome.node.cli.local.connect.LocalEndpoint}. {@code
 * io.rhizome.client.entry} chooses the entry and decides what is sent again; this package only
 * speaks HTTP.
 */
@NullMarked
package io.rhizome.node.cli.local.connect;

import org.jspecify.annotations.NullMarked;
