// Issues the cluster's tokens and certificates, and finds out who holds one.
//
// They are small files below FOLDER/pki. Tokens of nodes and users are stored only as SHA-256. A new
// credential of a node or user revokes the previous one.
#pragma once

#include "kube32/api/call.hpp"
#include "kube32/api/identity/pki.hpp"
#include "kube32/async/signal.hpp"
#include "kube32/net/client.hpp"

#include <functional>

namespace kube32::api {

// What is known of nodes, or of users: one file each, so that a record fits into the log.
class Records {
  public:
    Error load(std::string folder);
    // By name: {token, serial} in hex. Nodes have {invitation}, or without TLS {proof, key}; users
    // {groups, created}.
    const Value &all() const { return all_; }
    // Null deletes the record. After an error nothing has changed.
    Error store(std::string_view name, const Value &record);
    // The name of the holder of a token with this digest, or "".
    std::string_view holder_of(std::string_view digest) const;

  private:
    std::string folder_;
    Value all_;
};

class Credentials {
  public:
    Credentials(async::Loop &loop, std::string folder, std::string own_node);

    // Loads what is stored and creates what is missing. The server's own certificates are issued at each
    // start, so they follow its address. `hosts` are its names beside the usual ones.
    async::Task<Error> open(Value hosts);

    const std::string &folder() const { return folder_; }
    std::string_view admin_token() const { return tokens_["admin"].str(); }
    std::string_view join_token() const { return tokens_["join"].str(); }
    const std::string &own_node_token() const { return own_node_token_; }
    net::Tls *server_tls() const { return server_tls_.get(); }
    static std::string new_token();
    // A join secret that expires at a Unix time, or never with 0.
    std::string invitation(int64_t expires_s) const;
    // Revokes the join token and all invitations, which are derived from it. After an error nothing has
    // changed.
    Error rotate_join_token();
    // The expiry time that a join secret states, which also identifies it. Nothing for any other token.
    static std::optional<int64_t> expiry_of(std::string_view token);

    // 401 for credentials that are unknown, revoked or expired.
    Failure by_token(std::string_view token, UserInfo &into) const;
    Failure by_certificate(const net::PeerCertificate &certificate, UserInfo &into) const;

    bool is_local(std::string_view node) const { return node == own_node_; }
    bool has_joined(std::string_view node) const { return nodes.all().has(node); }
    // How to connect to a node's kubelet: with TLS, without it, or through the pipe.
    net::Place kubelet_place(std::string_view node, std::string_view host, uint16_t port) const;
    // The bearer token that proves the API server to a node without TLS; "" for all others.
    std::string_view proof_of(std::string_view node) const { return nodes.all()[node]["proof"].str(); }
    // Proves a firmware image to such a node; "" for all others.
    std::string signature(std::string_view node, std::string_view challenge, std::string_view sha256) const;

    Authority authority;
    Records nodes;
    Records users;
    // The invitations that removed nodes joined with, by expiry time.
    Records revoked_invitations;
    // Held while credentials are issued, so that two requests cannot get the same name or the last slot.
    async::Turn issuing;
    net::PipePort own_kubelet;
    std::function<void()> on_join_token_rotated;
    // The name that joining workers are told to use for the server; "" without one.
    std::string mdns_name;
    // The last authenticated request from the network, by `platform::boot_ms`; 0: none yet.
    uint64_t last_request_ms = 0;

  private:
    Error load_tokens();

    async::Loop &loop_;
    const std::string folder_;
    const std::string own_node_;
    std::string own_node_token_;
    Value tokens_;
    std::unique_ptr<net::Tls> server_tls_;
    std::unique_ptr<net::Tls> kubelet_tls_;
};

} // namespace kube32::api
