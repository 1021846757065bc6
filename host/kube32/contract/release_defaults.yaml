# Each behavior that differs between releases. A project has those of the release that its `defaults` names, and of
# all earlier ones. docs/reference/python.md, "Defaults", describes the rows for users.
releases: [0.4.0, 0.5.0, 0.8.0]
unset: 0.5.0   # for a project without the line, unless its stored objects are older
rows:
  boot:             {since: 0.5.0, note: boot.py runs before main.py}
  uart-waits:       {since: 0.5.0, note: a UART waits only as its timeout says}
  i2c-speed:        {since: 0.5.0, note: I2C without freq has 400 kHz}
  max-age:          {since: 0.5.0, note: a driver's measurements expire}
  program-name:     {since: 0.5.0, note: a new Deployment has the project's name}
  callbacks:        {since: 0.8.0, note: "callbacks interrupt handlers, whichever release deployed the stored program"}
  guarded-imports:  {since: 0.8.0, note: "socket, ssl, esp, ntptime and _thread can be imported anywhere"}
  leftover-boot:    {since: 0.8.0, note: boot.py runs whatever it imports}
  computed-imports: {since: 0.8.0, note: a package's module is packed if a string names it}
  broker:           {since: 0.8.0, note: umqtt connects to the broker that the program names}
  requests:         {since: 0.8.0, note: "requests has headers, reason and larger bodies, and never returns a redirect in silence"}
  wlan:             {since: 0.8.0, note: WLAN is disconnected until the next connect}
  listener:         {since: 0.8.0, note: a TCP listener gets sockets for two clients}
  stream-errors:    {since: 0.8.0, note: "sockets, TLS, select and data files raise the errors of a board"}
  i2c-writes:       {since: 0.8.0, note: an I2C write without a stop is sent before a sleep}
  spi-pins:         {since: 0.8.0, note: SPI has the default pins of the ESP32-S3}
  rtc:              {since: 0.8.0, note: RTC.datetime reads and sets the program's clock}
  sha1:             {since: 0.8.0, note: hashlib has sha1}
  viper:            {since: 0.8.0, note: viper functions run as bytecode}
  stored-modules:   {since: 0.8.0, note: the log names each stored file that import ignores}
  thread:           {since: 0.8.0, note: a program other than a driver can start one thread}
  complex:          {since: 0.8.0, note: there are complex numbers}
  soft-i2c:         {since: 0.8.0, note: an I2C without an id has start and stop}
  placeholders:     {since: 0.8.0, note: deploy follows the pins that replace a list's placeholders}
  analog-pins:      {since: 0.8.0, note: the pin of an ADC can have the mode Pin.IN}
