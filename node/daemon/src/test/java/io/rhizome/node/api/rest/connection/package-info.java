// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.api.rest.connection;

import org.jspecify.annotations.NullMarked;
