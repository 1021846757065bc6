"""What clients, servers and proxies share: request order, the hold queue, headers, URLs and TLS roots."""
