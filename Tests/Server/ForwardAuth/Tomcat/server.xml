<!-- Tomcat with its defaults, on loopback and without a shutdown port. -->
<Server port="-1">
  <Service name="Catalina">
    <Connector address="127.0.0.1" port="${site.port}" />
    <Engine name="Catalina" defaultHost="localhost">
      <Host name="localhost" appBase="webapps" autoDeploy="false" />
    </Engine>
  </Service>
</Server>
