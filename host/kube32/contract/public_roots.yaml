# The public root certificates that every node with outbound TLS knows, by their labels in the package certifi.
# A root that certifi has withdrawn is left out. One with an RSA key of 4096 bits takes about 700 bytes of a board's image.
Amazon: [Amazon Root CA 1, Amazon Root CA 2, Amazon Root CA 3, Amazon Root CA 4, Starfield Services Root Certificate Authority - G2]
DigiCert:
  - DigiCert Assured ID Root G2
  - DigiCert Assured ID Root G3
  - DigiCert Global Root G2
  - DigiCert Global Root G3
  - DigiCert TLS ECC P384 Root G5
  - DigiCert TLS RSA4096 Root G5
  - DigiCert Trusted Root G4
GlobalSign: [GlobalSign ECC Root CA - R5, GlobalSign Root CA - R3, GlobalSign Root CA - R6, GlobalSign Root E46, GlobalSign Root R46]
GoDaddy: [Go Daddy Root Certificate Authority - G2, Starfield Root Certificate Authority - G2]
Google: [GlobalSign ECC Root CA - R4, GTS Root R1, GTS Root R3, GTS Root R4]
IdenTrust: [IdenTrust Commercial Root CA 1]
Let's Encrypt: [ISRG Root X1, ISRG Root X2]
Microsoft: [Microsoft ECC Root Certificate Authority 2017, Microsoft RSA Root Certificate Authority 2017]
Sectigo:
  - COMODO ECC Certification Authority
  - COMODO RSA Certification Authority
  - Sectigo Public Server Authentication Root E46
  - Sectigo Public Server Authentication Root R46
  - USERTrust ECC Certification Authority
  - USERTrust RSA Certification Authority
SSL.com: [SSL.com TLS ECC Root CA 2022, SSL.com TLS RSA Root CA 2022]
